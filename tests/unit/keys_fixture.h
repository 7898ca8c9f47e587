/* Keys made for these tests, with "openssl ecparam -genkey", "openssl genpkey" and "openssl req -x509"; they protect
 * nothing. Each scheme has one key, in several formats. */
#ifndef TC_KEYS_FIXTURE_H
#define TC_KEYS_FIXTURE_H

#include "proxy/wire/keys/keys.h"

#include <stdio.h>
#include <string.h>

#define ED25519_SECRET   "cd47cd6981ee364cce222dbf06b2c247359ecce52aca70d8a3bb8ade2953d1ae"
#define ED25519_PUBLIC   "892a589ec7f48e9a1ea9350bea7b3cbb559c92814347739047dfe8bfacd752c3"
#define P256_SECRET      "f7d55fc9608a4e8e0dd1844af24a74819d709ad59f71c5b41ae66e8dc8935ced"
#define P256_X           "ffb316394471118b3d68f3c2d0959c6f24fb8086d1ed7d8f83beb89635e6b93c"
#define P256_Y           "3b8c96c2e2eaf370d0b653e10722bb82f2cf58548558bf3bf034705729f2d799"
#define SECP256K1_SECRET "d8acd30e6e8fae09dae402b019c7db7459cce59e25ce44d80e7f65dd53c8ada0"
#define SECP256K1_X      "8934759f5c7c2487f0aed1b1450892500cd0d34aec4fa42125db19af1b7463f9"
#define SECP256K1_Y      "be0bf7aed072496335dc84d5d92c61098b5d32957220c7809b2aee228e6b6178"

static const char ed25519_pkcs8[] = "-----BEGIN PRIVATE KEY-----\n"
                                    "MC4CAQAwBQYDK2VwBCIEIM1HzWmB7jZMziItvwaywkc1nszlKspw2KO7it4pU9Gu\n"
                                    "-----END PRIVATE KEY-----\n";

static const char ed25519_public[] = "-----BEGIN PUBLIC KEY-----\n"
                                     "MCowBQYDK2VwAyEAiSpYnsf0jpoeqTUL6ns8u1WckoFDR3OQR9/ov6zXUsM=\n"
                                     "-----END PUBLIC KEY-----\n";

static const char ed25519_certificate[] = "-----BEGIN CERTIFICATE-----\n"
                                          "MIIBNDCB56ADAgECAhReHW2Q+HS6yOPlakJVBFORYnNjmjAFBgMrZXAwEDEOMAwG\n"
                                          "A1UEAwwFbm9kZTAwHhcNMjYxMjIzMTkzMzM5WhcNMzYxMjIwMTkzMzM5WjAQMQ4w\n"
                                          "DAYDVQQDDAVub2RlMDAqMAUGAytlcAMhAIkqWJ7H9I6aHqk1C+p7PLtVnJKBQ0dz\n"
                                          "kEff6L+s11LDo1MwUTAdBgNVHQ4EFgQU2rRBmcHk0ertwmDnTgbOOSzSey8wHwYD\n"
                                          "VR0jBBgwFoAU2rRBmcHk0ertwmDnTgbOOSzSey8wDwYDVR0TAQH/BAUwAwEB/zAF\n"
                                          "BgMrZXADQQAieHh09Q9Bnge9i+oChYK+L1ohkFlEJOCBw3WoHne1asgXGqqdG7yR\n"
                                          "QqvIDnscM1jR5tB+Uge/TEZA3xjZgigN\n"
                                          "-----END CERTIFICATE-----\n";

static const char p256_sec1[] = "-----BEGIN EC PARAMETERS-----\n"
                                "BggqhkjOPQMBBw==\n"
                                "-----END EC PARAMETERS-----\n"
                                "-----BEGIN EC PRIVATE KEY-----\n"
                                "MHcCAQEEIPfVX8lgik6ODdGESvJKdIGdcJrVn3HFtBrmbo3Ik1ztoAoGCCqGSM49\n"
                                "AwEHoUQDQgAE/7MWOURxEYs9aPPC0JWcbyT7gIbR7X2Pg764ljXmuTw7jJbC4urz\n"
                                "cNC2U+EHIruC8s9YVIVYvzvwNHBXKfLXmQ==\n"
                                "-----END EC PRIVATE KEY-----\n";

static const char p256_pkcs8[] = "-----BEGIN PRIVATE KEY-----\n"
                                 "MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg99VfyWCKTo4N0YRK\n"
                                 "8kp0gZ1wmtWfccW0GuZujciTXO2hRANCAAT/sxY5RHERiz1o88LQlZxvJPuAhtHt\n"
                                 "fY+DvriWNea5PDuMlsLi6vNw0LZT4Qciu4Lyz1hUhVi/O/A0cFcp8teZ\n"
                                 "-----END PRIVATE KEY-----\n";

static const char p256_public[] = "-----BEGIN PUBLIC KEY-----\n"
                                  "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE/7MWOURxEYs9aPPC0JWcbyT7gIbR\n"
                                  "7X2Pg764ljXmuTw7jJbC4urzcNC2U+EHIruC8s9YVIVYvzvwNHBXKfLXmQ==\n"
                                  "-----END PUBLIC KEY-----\n";

static const char p256_certificate[] = "-----BEGIN CERTIFICATE-----\n"
                                       "MIIBdDCCARugAwIBAgIUFSyR8JUH4CEWWq7MUlGBNjpEdG0wCgYIKoZIzj0EAwIw\n"
                                       "EDEOMAwGA1UEAwwFbm9kZTAwHhcNMjYxMjIzMTkzMzM5WhcNMzYxMjIwMTkzMzM5\n"
                                       "WjAQMQ4wDAYDVQQDDAVub2RlMDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABP+z\n"
                                       "FjlEcRGLPWjzwtCVnG8k+4CG0e19j4O+uJY15rk8O4yWwuLq83DQtlPhByK7gvLP\n"
                                       "WFSFWL878DRwVyny15mjUzBRMB0GA1UdDgQWBBTTMeMTZfsRJ7TazSNGG+HQKp5z\n"
                                       "gzAfBgNVHSMEGDAWgBTTMeMTZfsRJ7TazSNGG+HQKp5zgzAPBgNVHRMBAf8EBTAD\n"
                                       "AQH/MAoGCCqGSM49BAMCA0cAMEQCIBwv/DzR+SNIH1Bp90xOItpi9m1dAFjfUmAF\n"
                                       "i+Z0Ioq1AiAhuDPDTP+6RP37415Fmp6w939Ca7DUzVXpYTfG0Sxv8A==\n"
                                       "-----END CERTIFICATE-----\n";

static const char secp256k1_sec1[] = "-----BEGIN EC PRIVATE KEY-----\n"
                                     "MHQCAQEEINis0w5uj64J2uQCsBnH23RZzOWeJc5E2A5/Zd1TyK2goAcGBSuBBAAK\n"
                                     "oUQDQgAEiTR1n1x8JIfwrtGxRQiSUAzQ00rsT6QhJdsZrxt0Y/m+C/eu0HJJYzXc\n"
                                     "hNXZLGEJi10ylXIgx4CbKu4ijmtheA==\n"
                                     "-----END EC PRIVATE KEY-----\n";

static const char secp256k1_pkcs8[] = "-----BEGIN PRIVATE KEY-----\n"
                                      "MIGEAgEAMBAGByqGSM49AgEGBSuBBAAKBG0wawIBAQQg2KzTDm6Prgna5AKwGcfb\n"
                                      "dFnM5Z4lzkTYDn9l3VPIraChRANCAASJNHWfXHwkh/Cu0bFFCJJQDNDTSuxPpCEl\n"
                                      "2xmvG3Rj+b4L967QckljNdyE1dksYQmLXTKVciDHgJsq7iKOa2F4\n"
                                      "-----END PRIVATE KEY-----\n";

static const char secp256k1_public[] = "-----BEGIN PUBLIC KEY-----\n"
                                       "MFYwEAYHKoZIzj0CAQYFK4EEAAoDQgAEiTR1n1x8JIfwrtGxRQiSUAzQ00rsT6Qh\n"
                                       "JdsZrxt0Y/m+C/eu0HJJYzXchNXZLGEJi10ylXIgx4CbKu4ijmtheA==\n"
                                       "-----END PUBLIC KEY-----\n";

static const char secp256k1_certificate[] = "-----BEGIN CERTIFICATE-----\n"
                                            "MIIBcjCCARigAwIBAgIUGHwog7tlIGCY1y2f/9okelhdJJcwCgYIKoZIzj0EAwIw\n"
                                            "EDEOMAwGA1UEAwwFbm9kZTAwHhcNMjYxMjIzMTkzMzM5WhcNMzYxMjIwMTkzMzM5\n"
                                            "WjAQMQ4wDAYDVQQDDAVub2RlMDBWMBAGByqGSM49AgEGBSuBBAAKA0IABIk0dZ9c\n"
                                            "fCSH8K7RsUUIklAM0NNK7E+kISXbGa8bdGP5vgv3rtBySWM13ITV2SxhCYtdMpVy\n"
                                            "IMeAmyruIo5rYXijUzBRMB0GA1UdDgQWBBQm73Lk9JpozkD7O0VktqDpAMrJdTAf\n"
                                            "BgNVHSMEGDAWgBQm73Lk9JpozkD7O0VktqDpAMrJdTAPBgNVHRMBAf8EBTADAQH/\n"
                                            "MAoGCCqGSM49BAMCA0gAMEUCIDOP+Lw5kLNDgYnlkPcSQQlyh1KtxKkCpum7taN4\n"
                                            "qwLCAiEAkMImg3DvqLRC1EQPbEEwP4APMQmZC7HYLHzfsK7ER60=\n"
                                            "-----END CERTIFICATE-----\n";

static inline struct tc_slice text_of(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

/* Hexadecimal digits as bytes, in `out`. */
static inline struct tc_slice unhex(const char *digits, uint8_t *out)
{
    const size_t len = strlen(digits) / 2;
    for (size_t i = 0; i < len; i++)
        sscanf(digits + 2 * i, "%2hhx", &out[i]);
    return (struct tc_slice){out, len};
}

#endif
