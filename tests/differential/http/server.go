// Servers and clients of net/http, grpc-go and gorilla/websocket, for compare_http.py.
package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"

	"github.com/gorilla/websocket"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	_ "google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

const messageMax = 16 << 20

func main() {
	if os.Args[1] == "client" {
		runClient()
		return
	}
	certificate := must(tls.LoadX509KeyPair("tls.crt", "tls.key"))
	secure := grpc.Creds(credentials.NewServerTLSFromCert(&certificate))
	fmt.Printf("h1,h2,ws=http:%d h1,h2,ws=https:%d grpc=http:%d grpc=https:%d\n",
		listen(func(l net.Listener) { newServer().Serve(l) }),
		listen(func(l net.Listener) { newServer().ServeTLS(l, "tls.crt", "tls.key") }),
		listen(func(l net.Listener) { serveCalls(l, grpc.EmptyServerOption{}) }),
		listen(func(l net.Listener) { serveCalls(l, secure) }))
	io.Copy(io.Discard, os.Stdin)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func listen(serve func(net.Listener)) int {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go serve(listener)
	return listener.Addr().(*net.TCPAddr).Port
}

func newServer() *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{Handler: http.HandlerFunc(answer), Protocols: &protocols, ErrorLog: log.New(io.Discard, "", 0)}
}

func answer(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	var first []byte
	switch r.URL.Path {
	case "/ws":
		echoMessages(w, r)
		return
	case "/stream":
		w.Header().Set("Content-Type", r.URL.RawQuery)
		io.WriteString(w, "data: 1\n\n")
		control.Flush()
		<-r.Context().Done()
		return
	case "/silent":
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	case "/hang":
		fmt.Println("seen")
		<-r.Context().Done()
		fmt.Println("cancelled")
		return
	case "/abort":
		io.WriteString(w, "half")
		control.Flush()
		panic(http.ErrAbortHandler)
	case "/until-close":
		conn, _, _ := control.Hijack()
		io.WriteString(conn, "HTTP/1.0 200 OK\r\n\r\nall")
		conn.Close()
		return
	case "/upload":
		first, _ = io.ReadAll(io.LimitReader(r.Body, 1))
		fmt.Println("seen")
	case "/trailers":
		w.Header().Set("Trailer", "Sum")
		first = []byte("body")
		defer w.Header().Set("Sum", "1")
	case "/hints":
		w.WriteHeader(http.StatusEarlyHints)
	case "/close":
		w.Header().Set("Connection", "close") // HTTP/2: GOAWAY
	}
	rest, _ := io.ReadAll(r.Body)
	w.Header()["Content-Encoding"] = r.Header["Content-Encoding"]
	w.Header().Set("Asked", fmt.Sprint(r.Proto, r.Method, r.RequestURI, r.ContentLength, len(r.Header)))
	w.Write(append(first, rest...))
}

func echoMessages(w http.ResponseWriter, r *http.Request) {
	conn, err := (&websocket.Upgrader{EnableCompression: true}).Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer conn.Close()
	for {
		kind, message, err := conn.ReadMessage()
		if err != nil {
			return
		}
		if r.URL.RawQuery == "close" {
			kind, message = websocket.CloseMessage, websocket.FormatCloseMessage(4000, "bye")
		}
		conn.WriteMessage(kind, message)
	}
}

// rawCodec passes messages as bytes.
type rawCodec struct{}

func (rawCodec) Name() string                  { return "proto" }
func (rawCodec) Marshal(v any) ([]byte, error) { return v.([]byte), nil }
func (rawCodec) Unmarshal(data []byte, v any) error {
	*v.(*[]byte) = append([]byte{}, data...)
	return nil
}

// singleListener has one connection, so that stopping its server ends no other.
type singleListener struct {
	net.Listener
	conns chan net.Conn
}

func (l singleListener) Close() error { close(l.conns); return nil }
func (l singleListener) Accept() (net.Conn, error) {
	if conn, isOpen := <-l.conns; isOpen {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func serveCalls(listener net.Listener, security grpc.ServerOption) {
	for {
		single := singleListener{listener, make(chan net.Conn, 1)}
		single.conns <- must(listener.Accept())
		var server *grpc.Server
		server = grpc.NewServer(security, grpc.ForceServerCodec(rawCodec{}), grpc.MaxRecvMsgSize(messageMax),
			grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error { return answerCall(server, stream) }))
		go server.Serve(single)
	}
}

func answerCall(server *grpc.Server, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)
	stream.SetTrailer(metadata.Pairs("sum", "1"))
	switch method {
	case "/t.S/Fail":
		return status.Error(codes.NotFound, "no block: ")
	case "/t.S/Drain":
		go server.GracefulStop()
	case "/t.S/Stop":
		go server.Stop()
		select {}
	case "/t.S/Hang":
		fmt.Println("seen")
		<-stream.Context().Done()
		fmt.Println("cancelled")
		return nil
	case "/t.S/Silent":
		select {}
	}
	var message []byte
	for stream.RecvMsg(&message) == nil {
		stream.SendMsg(message)
	}
	return nil
}
