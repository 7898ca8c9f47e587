package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

type exchange struct {
	protocol, mode, option string
	url                    *url.URL
	body                   []byte
	rounds                 int
	tls                    *tls.Config
}

var input = bufio.NewScanner(os.Stdin)

func runClient() {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile("tls.crt")))
	for input.Scan() {
		words := strings.Fields(input.Text())
		x := exchange{protocol: words[0], url: must(url.Parse(words[1])), mode: words[2], option: words[4], tls: &tls.Config{RootCAs: roots}}
		x.rounds = max(1, map[string]int{"again": 2, "chat": 3}[x.mode])
		if words[3] != "-" {
			x.body = must(os.ReadFile(words[3]))
		}
		patience := time.Hour
		if x.mode == "deadline" {
			patience = 200 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		if x.mode == "cancel" {
			go func() { input.Scan(); cancel() }()
		}
		switch x.protocol {
		case "grpc":
			fmt.Println(call(ctx, x))
		case "ws":
			fmt.Println(chat(x))
		default:
			fmt.Println(fetch(ctx, x))
		}
		cancel()
	}
}

func describe(body []byte) string {
	return fmt.Sprint(len(body), " ", crc32.ChecksumIEEE(body), " ")
}

// pause is an empty reader that waits for the next line of input.
type pause struct{}

func (pause) Read([]byte) (int, error) { input.Scan(); return 0, io.EOF }

func fetch(ctx context.Context, x exchange) string {
	var protocols http.Protocols
	protocols.SetHTTP1(x.protocol == "h1" || x.url.Scheme == "https")
	protocols.SetHTTP2(x.protocol == "h2")
	protocols.SetUnencryptedHTTP2(x.protocol == "h2")
	transport := &http.Transport{TLSClientConfig: x.tls, Protocols: &protocols, DisableCompression: true, ExpectContinueTimeout: time.Hour}
	defer transport.CloseIdleConnections()
	result := ""
	for range x.rounds {
		text, err := fetchOnce(ctx, x, transport)
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			return "deadline"
		case errors.Is(err, context.Canceled):
			return "cancelled"
		case err != nil:
			return "broken"
		}
		result += text + " "
	}
	return result
}

func fetchOnce(ctx context.Context, x exchange, transport *http.Transport) (string, error) {
	interim, method := "", "GET"
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got1xxResponse: func(code int, _ textproto.MIMEHeader) error {
		interim += fmt.Sprint(code, " ")
		return nil
	}})
	var body io.Reader
	if x.body != nil {
		method, body = "POST", bytes.NewReader(x.body)
	}
	if x.mode == "upload" {
		body = io.MultiReader(bytes.NewReader(x.body[:1]), pause{}, bytes.NewReader(x.body[1:]))
	}
	request := must(http.NewRequestWithContext(ctx, method, x.url.String(), body))
	if name, value, isHeader := strings.Cut(x.option, ":"); isHeader {
		request.Header.Set(name, value)
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if x.mode == "first" {
		line, err := bufio.NewReader(response.Body).ReadString('\n')
		return fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(line)), err
	}
	got, err := io.ReadAll(response.Body)
	response.Header.Del("Date")
	return fmt.Sprint(interim, response.StatusCode, " ", describe(got), response.Proto, response.Header, response.Trailer), err
}

func call(ctx context.Context, x exchange) string {
	security, options := insecure.NewCredentials(), []grpc.CallOption{grpc.ForceCodec(rawCodec{}), grpc.MaxCallRecvMsgSize(messageMax)}
	if x.url.Scheme == "https" {
		security = credentials.NewTLS(x.tls)
	}
	if x.option == "compress" {
		options = append(options, grpc.UseCompressor("gzip"))
	}
	conn := must(grpc.NewClient("passthrough:///"+x.url.Host, grpc.WithTransportCredentials(security), grpc.WithNoProxy()))
	defer conn.Close()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, x.url.Path, options...)
	result := ""
	for round := 1; err == nil; round++ {
		var message []byte
		if round <= x.rounds {
			stream.SendMsg(x.body)
		}
		if round == x.rounds {
			stream.CloseSend()
		}
		if err = stream.RecvMsg(&message); err == nil {
			result += describe(message)
		}
	}
	if err == io.EOF {
		err = nil
	}
	end := status.Convert(err)
	result += fmt.Sprint("status ", int(end.Code()))
	if end.Code() == codes.OK || end.Code() == codes.NotFound { // other texts name addresses
		result += fmt.Sprint(" ", end.Message(), stream.Trailer())
	}
	return result
}

func chat(x exchange) string {
	dialler := websocket.Dialer{TLSClientConfig: x.tls, EnableCompression: x.option == "compress"}
	conn, response, err := dialler.Dial("ws"+strings.TrimPrefix(x.url.String(), "http"), nil)
	if err != nil {
		return "broken"
	}
	defer conn.Close()
	result, kind := "", websocket.BinaryMessage
	if x.mode == "chat" {
		kind = websocket.TextMessage
	}
	conn.SetPongHandler(func(string) error {
		result += "pong "
		return conn.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(1000, ""))
	})
	for round := 1; ; round++ {
		if round <= x.rounds {
			conn.WriteMessage(kind, x.body)
		} else {
			conn.WriteMessage(websocket.PingMessage, []byte("1"))
		}
		got, message, err := conn.ReadMessage()
		if end, isClosed := errors.AsType[*websocket.CloseError](err); isClosed {
			return fmt.Sprint(result, "close ", end.Code, " ", end.Text, response.Header["Sec-Websocket-Extensions"])
		} else if err != nil {
			return result + "broken"
		}
		result += fmt.Sprint(describe(message), got, " ")
	}
}
