#include "rlpx_pair.h"
#include "proxy/wire/link/identity.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

const char *const eip8_node_secrets[2] = {"49a7b37aa6f6645917e7b807e9d1c00d4fa71f18343b0d4122a4d2df64dd6fee",
                                          "b71c71a67e1177ad4e901695e1b4b9ee17ae16c6668d313eac2f96dbcda3f291"};
const char *const eip8_session_secrets[2] = {"869d6ecf5211f1cc60418a13b9d870b22959d0c16f02bec714c960dd2298a32d",
                                             "e238eb8e04fee6511ab04c6dd3c89ce097b11f25d584863ac2b6d5b35b1847e4"};
const char *const eip8_packets[2][RLPX_FORMATS] = {
    {("048ca79ad18e4b0659fab4853fe5bc58eb83992980f4c9cc147d2aa31532efd29a3d3dc6a3d89eaf913150cfc777ce0ce4af2758bf48"
      "10235f6e6ceccfee1acc6b22c005e9e3a49d6448610a58e98744ba3ac0399e82692d67c1f58849050b3024e21a52c9d3b01d871ff5f2"
      "10817912773e610443a9ef142e91cdba0bd77b5fdf0769b05671fc35f83d83e4d3b0b000c6b2a1b1bba89e0fc51bf4e460df3105c444"
      "f14be226458940d6061c296350937ffd5e3acaceeaaefd3c6f74be8e23e0f45163cc7ebd76220f0128410fd05250273156d548a41444"
      "4ae2f7dea4dfca2d43c057adb701a715bf59f6fb66b2d1d20f2c703f851cbf5ac47396d9ca65b6260bd141ac4d53e2de585a73d17507"
      "80db4c9ee4cd4d225173a4592ee77e2bd94d0be3691f3b406f9bba9b591fc63facc016bfa8"),
     ("01b304ab7578555167be8154d5cc456f567d5ba302662433674222360f08d5f1534499d3678b513b0fca474f3a514b18e75683032eb6"
      "3fccb16c156dc6eb2c0b1593f0d84ac74f6e475f1b8d56116b849634a8c458705bf83a626ea0384d4d7341aae591fae42ce6bd5c850b"
      "fe0b999a694a49bbbaf3ef6cda61110601d3b4c02ab6c30437257a6e0117792631a4b47c1d52fc0f8f89caadeb7d02770bf999cc147d"
      "2df3b62e1ffb2c9d8c125a3984865356266bca11ce7d3a688663a51d82defaa8aad69da39ab6d5470e81ec5f2a7a47fb865ff7cca215"
      "16f9299a07b1bc63ba56c7a1a892112841ca44b6e0034dee70c9adabc15d76a54f443593fafdc3b27af8059703f88928e199cb122362"
      "a4b35f62386da7caad09c001edaeb5f8a06d2b26fb6cb93c52a9fca51853b68193916982358fe1e5369e249875bb8d0d0ec36f917bc5"
      "e1eafd5896d46bd61ff23f1a863a8a8dcd54c7b109b771c8e61ec9c8908c733c0263440e2aa067241aaa433f0bb053c7b31a838504b1"
      "48f570c0ad62837129e547678c5190341e4f1693956c3bf7678318e2d5b5340c9e488eefea198576344afbdf66db5f51204a6961a63c"
      "e072c8926c"),
     ("01b8044c6c312173685d1edd268aa95e1d495474c6959bcdd10067ba4c9013df9e40ff45f5bfd6f72471f93a91b493f8e00abc4b80f6"
      "82973de715d77ba3a005a242eb859f9a211d93a347fa64b597bf280a6b88e26299cf263b01b8dfdb712278464fd1c25840b995e84d36"
      "7d743f66c0e54a586725b7bbf12acca27170ae3283c1073adda4b6d79f27656993aefccf16e0d0409fe07db2dc398a1b7e8ee93bcd18"
      "1485fd332f381d6a050fba4c7641a5112ac1b0b61168d20f01b479e19adf7fdbfa0905f63352bfc7e23cf3357657455119d879c78d3c"
      "f8c8c06375f3f7d4861aa02a122467e069acaf513025ff196641f6d2810ce493f51bee9c966b15c5043505350392b57645385a18c78f"
      "14669cc4d960446c17571b7c5d725021babbcd786957f3d17089c084907bda22c2b2675b4378b114c601d858802a55345a15116bc61d"
      "a4193996187ed70d16730e9ae6b3bb8787ebcaea1871d850997ddc08b4f4ea668fbf37407ac044b55be0908ecb94d4ed172ece66fd31"
      "bfdadf2b97a8bc690163ee11f5b575a4b44e36e2bfb2f0fce91676fd64c7773bac6a003f481fddd0bae0a1f31aa27504e2a533af4cef"
      "3b623f4791b2cca6d490")},
    {("049f8abcfa9c0dc65b982e98af921bc0ba6e4243169348a236abe9df5f93aa69d99cadddaa387662b0ff2c08e9006d5a11a278b1b333"
      "1e5aaabf0a32f01281b6f4ede0e09a2d5f585b26513cb794d9635a57563921c04a9090b4f14ee42be1a5461049af4ea7a7f49bf4c97a"
      "352d39c8d02ee4acc416388c1c66cec761d2bc1c72da6ba143477f049c9d2dde846c252c111b904f630ac98e51609b3b1f58168ddca6"
      "505b7196532e5f85b259a20c45e1979491683fee108e9660edbf38f3add489ae73e3dda2c71bd1497113d5c755e942d1"),
     ("01ea0451958701280a56482929d3b0757da8f7fbe5286784beead59d95089c217c9b917788989470b0e330cc6e4fb383c0340ed85fab"
      "836ec9fb8a49672712aeabbdfd1e837c1ff4cace34311cd7f4de05d59279e3524ab26ef753a0095637ac88f2b499b9914b5f64e143ea"
      "e548a1066e14cd2f4bd7f814c4652f11b254f8a2d0191e2f5546fae6055694aed14d906df79ad3b407d94692694e259191cde171ad54"
      "2fc588fa2b7333313d82a9f887332f1dfc36cea03f831cb9a23fea05b33deb999e85489e645f6aab1872475d488d7bd6c7c120caf28d"
      "bfc5d6833888155ed69d34dbdc39c1f299be1057810f34fbe754d021bfca14dc989753d61c413d261934e1a9c67ee060a25eefb54e81"
      "a4d14baff922180c395d3f998d70f46f6b58306f969627ae364497e73fc27f6d17ae45a413d322cb8814276be6ddd13b885b201b9432"
      "13656cde498fa0e9ddc8e0b8f8a53824fbd82254f3e2c17e8eaea009c38b4aa0a3f306e8797db43c25d68e86f262e564086f59a2fc60"
      "511c42abfb3057c247a8a8fe4fb3ccbadde17514b7ac8000cdb6a912778426260c47f38919a91f25f4b5ffb455d6aaaf150f7e5529c1"
      "00ce62d6d92826a71778d809bdf60232ae21ce8a437eca8223f45ac37f6487452ce626f549b3b5fdee26afd2072e4bc75833c2464c80"
      "5246155289f4"),
     ("01f004076e58aae772bb101ab1a8e64e01ee96e64857ce82b1113817c6cdd52c09d26f7b90981cd7ae835aeac72e1573b8a0225dd56d"
      "157a010846d888dac7464baf53f2ad4e3d584531fa203658fab03a06c9fd5e35737e417bc28c1cbf5e5dfc666de7090f69c3b2975472"
      "5f84f75382891c561040ea1ddc0d8f381ed1b9d0d4ad2a0ec021421d847820d6fa0ba66eaf58175f1b235e851c7e2124069fbc202888"
      "ddb3ac4d56bcbd1b9b7eab59e78f2e2d400905050f4a92dec1c4bdf797b3fc9b2f8e84a482f3d800386186712dae00d5c386ec9387a5"
      "e9c9a1aca5a573ca91082c7d68421f388e79127a5177d4f8590237364fd348c9611fa39f78dcdceee3f390f07991b7b47e1daa3ebcb6"
      "ccc9607811cb17ce51f1c8c2c5098dbdd28fca547b3f58c01a424ac05f869f49c6a34672ea2cbbc558428aa1fe48bbfd61158b1b735a"
      "65d99f21e70dbc020bfdface9f724a0d1fb5895db971cc81aa7608baa0920abb0a565c9c436e2fd13323428296c86385f2384e408a31"
      "e104670df0791d93e743a3a5194ee6b076fb6323ca593011b7348c16cf58f66b9633906ba54a2ee803187344b394f75dd2e663a57b95"
      "6cb830dd7a908d4f39a2336a61ef9fda549180d4ccde21514d117b6c6fd07a9102b5efe710a32af4eeacae2cb3b1dec035b9593b48b9"
      "d3ca4c13d245d5f04169b0b1")}};

struct tc_slice rlpx_from_hex(const char *digits, uint8_t *bytes)
{
    const size_t len = strlen(digits) / 2;
    const int rc = sodium_hex2bin(bytes, len, digits, 2 * len, NULL, NULL, NULL);
    assert(rc == 0);
    return (struct tc_slice){bytes, len};
}

void rlpx_pair_init(struct rlpx_pair *p)
{
    uint8_t secret[32];
    *p = (struct rlpx_pair){.link = {.name = "rlpx", .layers = {&tc_rlpx_layer, &tc_devp2p_layer}, .layer_count = 2},
                            .read_len = SIZE_MAX};
    p->config = (struct tc_transport_config){
        .nodes = {0, 1}, .link = &p->link, .identities = p->identities, .identity_count = 2, .secret = {1}};
    for (unsigned side = 0; side < 2; side++)
        tc_identity_make(TC_IDENTITY_SECP256K1, rlpx_from_hex(eip8_node_secrets[side], secret).data,
                         &p->identities[side]);
}

void rlpx_pair_free(struct rlpx_pair *p)
{
    tc_link_transport.destroy(p->middle);
    for (unsigned side = 0; side < 2; side++) {
        tc_rlpx_free_direction(&p->in[side]);
        tc_rlpx_free_direction(&p->out[side]);
        tc_bytes_free(&p->io.wire[side]);
        tc_bytes_free(&p->io.frames[side]);
    }
}

int rlpx_pair_feed(struct rlpx_pair *p, unsigned side, struct tc_slice wire)
{
    int rc = 0;
    if (!p->middle) {
        p->middle = tc_link_transport.create(&p->config);
        rc = tc_link_transport.start(p->middle, &p->io, &p->err);
    }
    while (rc == 0 && wire.len > 0) {
        const size_t len = wire.len < p->read_len ? wire.len : p->read_len;
        rc = tc_link_transport.receive(p->middle, side, (struct tc_slice){wire.data, len}, &p->io, &p->err);
        wire = (struct tc_slice){wire.data + len, wire.len - len};
    }
    return rc;
}

/* Starts a node's session from the packet that it has sent and the one that it has received. */
static void start_node(struct rlpx_pair *p, unsigned side, struct tc_slice sent)
{
    uint8_t secret[32];
    struct tc_rlpx_packet packets[2] = {0};
    const struct tc_slice received = tc_bytes_slice(&p->io.wire[side]);
    int rc = tc_rlpx_open_packet(side, sent, p->identities[!side].secret, &packets[side]);
    rc |= tc_rlpx_open_packet(!side, received, p->identities[side].secret, &packets[!side]);
    assert(rc == 0);
    const struct tc_rlpx_secrets secrets =
        tc_rlpx_derive_secrets(packets, !side, rlpx_from_hex(eip8_session_secrets[side], secret).data);
    rc = tc_rlpx_start_direction(&p->in[side], &secrets, packets[side].nonce, received);
    rc |= tc_rlpx_start_direction(&p->out[side], &secrets, packets[!side].nonce, sent);
    assert(rc == 0);
    tc_bytes_free(&packets[0].body);
    tc_bytes_free(&packets[1].body);
    p->io.wire[side].len = 0;
}

void rlpx_pair_shake_hands(struct rlpx_pair *p, enum rlpx_format format)
{
    uint8_t bytes[2][RLPX_VECTOR_MAX];
    struct tc_slice sent[2];
    for (unsigned side = 0; side < 2; side++) {
        sent[side] = rlpx_from_hex(eip8_packets[side][format], bytes[side]);
        const int rc = rlpx_pair_feed(p, side, sent[side]);
        assert(rc == 0 && p->io.wire[!side].len == sent[side].len);
    }
    for (unsigned side = 0; side < 2; side++)
        start_node(p, side, sent[side]);
}

int rlpx_pair_send(struct rlpx_pair *p, unsigned side, struct tc_slice body)
{
    struct tc_bytes wire = {0};
    int rc = tc_rlpx_seal_frame(&p->out[side], body, &wire);
    if (rc == 0)
        rc = rlpx_pair_feed(p, side, tc_bytes_slice(&wire));
    tc_bytes_free(&wire);
    return rc;
}

int rlpx_pair_receive(struct rlpx_pair *p, unsigned side, struct tc_slice *body)
{
    tc_link_transport.flush(p->middle, &p->io);
    struct tc_slice wire = tc_bytes_slice(&p->io.wire[side]);
    const int rc = tc_rlpx_open_frame(&p->in[side], &wire, body);
    tc_bytes_drop(&p->io.wire[side], p->io.wire[side].len - wire.len);
    return rc;
}
