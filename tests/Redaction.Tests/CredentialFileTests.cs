using System.Security.Cryptography;

namespace Cavra.Actors.Redaction;

/// <summary>Tests the masking of passwords in Redis, .pgpass, .netrc and Docker files, and of private keys without their BEGIN line.</summary>
public sealed class CredentialFileTests
{
    private const string Base64Line = "q0Zy7VbN3kLm9XwP2aHs5TgU8cJd1RfE4oIv6YnB0zQx3MlK7pWe9SuD2hGt5CiA";

    [Theory]
    [InlineData("port 6379\nrequirepass hunter2\n", "port 6379\nrequirepass ***\n")]
    [InlineData("masterauth \"hun ter2\"\n", "masterauth \"***\"\n")]
    [InlineData("redis-server --requirepass 'hun ter2' --port 1", "redis-server --requirepass '***' --port 1")]
    [InlineData("sentinel auth-pass main hunter2\n", "sentinel auth-pass main ***\n")]
    [InlineData("requirepass\nhunter2\nport\n6379\n", "requirepass\n***\nport\n6379\n")]
    [InlineData(" 9) \"requirepass\"\n10) \"hunter2\"\n", " 9) \"requirepass\"\n10) \"***\n")]
    [InlineData("1# \"masterauth\" => \"hunter2\"", "1# \"masterauth\" => \"***\"")]
    [InlineData("\"requirepass\",\"hunter2\"", "\"requirepass\",\"***\"")]
    [InlineData("{\"requirepass\": \"hunter2\"}", "{\"requirepass\": \"***\"}")]
    [InlineData("$11\r\nrequirepass\r\n$7\r\nhunter2\r\n", "$11\r\nrequirepass\r\n$7\r\n***\r\n")]
    [InlineData("db-1.internal:5432:shop:app:hun\\:ter 2\n*:*:*:postgres:other", "db-1.internal:5432:shop:app:***\n*:*:*:postgres:***")]
    [InlineData("10.0.0.7:26257:shop:app:hunter2\r\n", "10.0.0.7:26257:shop:app:***\r\n")]
    [InlineData("/root/.pgpass:localhost:6432:*:app:hunter2", "/root/.pgpass:localhost:6432:*:app:***")]
    [InlineData("machine x.org login bob password hunter2 account a", "machine x.org login bob password *** account a")]
    [InlineData("machine x.org\n  login bob\n  password hunter2\n", "machine x.org\n  login bob\n  password ***\n")]
    [InlineData("machine x.org password hunter2 login bob", "machine x.org password *** login bob")]
    [InlineData("default login bob password \"hun ter2\"", "default login bob password \"***\"")]
    [InlineData("\tpassword hunter2", "\tpassword ***")]
    [InlineData("{\"auths\":{\"r.io\":{\"auth\": \"Ym9iOmh1bnRlcjI=\"}}}", "{\"auths\":{\"r.io\":{\"auth\": \"***\"}}}")]
    [InlineData("{\\\"auth\\\":\\\"Ym9iOmh1bnRlcjI=\\\"}", "{\\\"auth\\\":\\\"***\\\"}")]
    [InlineData("//r.io/:_auth=Ym9iOmh1bnRlcjI=", "//r.io/:_auth=***")]
    [InlineData($"ok\n{Base64Line}\n{Base64Line}\nAB==\n-----END RSA PRIVATE KEY-----\nok", "ok\n***\n-----END RSA PRIVATE KEY-----\nok")]
    [InlineData($"  {Base64Line}\r\n  -----END PRIVATE KEY-----", "  ***\n  -----END PRIVATE KEY-----")]
    [InlineData("q0Zy7VbN3kLm\n-----END EC PRIVATE KEY-----", "***\n-----END EC PRIVATE KEY-----")]
    public void MaskText_CredentialFileSecret_IsMaskedAtAnyChunkSize(string text, string expected) => AssertRedactsTo(text, expected);

    [Theory]
    [InlineData("requirepass\n\nport\n6379\n")]
    [InlineData("1) \"requirepass\"\n2) \"\"\n")]
    [InlineData("# \"requirepass\" is just a compatibility layer. The requirepass is not compatible with aclfile")]
    [InlineData("root:*:19000:0:99999:7:::\nbob:x:1000:1000:Bob:/home/bob:/bin/bash")]
    [InlineData("inet6 2001:1234:abcd:ef01:2345::1 at 12:30:45:INFO:root:started")]
    [InlineData("app.log:2345:INFO:root:started\narn:aws:logs:*:*:log-group:shop:stream")]
    [InlineData("db:5432:shop:app\njdbc:oracle:thin:@db:1521:orcl")]
    [InlineData("password requisite pam_pwquality.so\npassword changed\nlogin with password failed\nFailed password for bob")]
    [InlineData("{\"auth\": \"required\", \"oauth\": \"disabled\"} auth=true")]
    [InlineData($"{Base64Line}\n{Base64Line}\nAB==\n-----END CERTIFICATE-----\n")]
    [InlineData("done\n-----END PRIVATE KEY-----\n")]
    public void MaskText_OrdinaryText_IsUnchanged(string text) => AssertRedactsTo(text, text);

    [Fact]
    public void MaskText_LongDockerAuth_IsFullyMasked()
    {
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes("AWS:" + new string('k', 5000)));
        using var redactor = RedactorTestHelper.CreateRedactor();
        redactor.MaskText($"\"auth\": \"{login}\"").ShouldBe("\"auth\": \"***\"");
    }

    [Fact]
    public void Stream_TruncatedPrivateKey_MasksKeyLines()
    {
        using var rsa = RSA.Create(2048);
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var redactor = RedactorTestHelper.CreateRedactor();
        foreach (var key in new[] { rsa.ExportRSAPrivateKeyPem(), rsa.ExportPkcs8PrivateKeyPem(), curve.ExportECPrivateKeyPem() })
        {
            var lines = key.Split('\n');
            foreach (var part in new[] { lines[^4..], lines[1..], lines[1..^1], lines[1..3] })
            {
                var text = string.Join('\n', part) + "\n";
                RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(7, text.Length)).ShouldMatch(@"^\*\*\*\n?(-----END [A-Z ]+-----\n)?$");
            }
        }

        redactor.MaskText(rsa.ExportSubjectPublicKeyInfoPem()).ShouldNotContain("***");
    }

    [Fact]
    public void Append_OrdinaryAndBase64Lines_BuffersOnlyBase64UpToLimit()
    {
        using var redactor = RedactorTestHelper.CreateRedactor();
        using var stream = redactor.OpenStream();
        Encoding.UTF8.GetString(stream.Append("Starting\nok\n"u8)).ShouldBe("Starting\nok\n");
        for (var i = 0; i < 500; i++)
        {
            _ = stream.Append(Encoding.UTF8.GetBytes(Base64Line + "\n"));
            stream.HeldBytes.ShouldBeLessThanOrEqualTo(8 * 1024);
        }

        stream.FlushOnIdle().Length.ShouldBe(0);
        _ = stream.Append("that was all\n"u8);
        stream.IsHolding.ShouldBeFalse();
    }

    private static void AssertRedactsTo(string text, string expected)
    {
        using var redactor = RedactorTestHelper.CreateRedactor();
        redactor.MaskText(text).ShouldBe(expected);
        for (var size = 1; size < text.Length; size++)
            RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(size, text.Length)).ShouldBe(expected, $"in pieces of {size}");
    }
}
