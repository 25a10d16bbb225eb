using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;
using Random = System.Random;

namespace Cavra.Actors.Redaction;

/// <summary>Covers invariant E01: the redacted output does not depend on how the input is split into chunks.</summary>
public sealed class ChunkedRedactionTests
{
    private static readonly string[] Fragments =
    [
        "password=",
        "Password: \"",
        "token: ",
        "\"secret\":\"",
        "Authorization: Bearer ",
        "bearer ",
        "AKIA",
        "AKIAIOSFODNN7EXAMPLE",
        "ghp_",
        "ghp_0123456789abcdefghijklmnopqrstuvwxyz",
        "eyJ",
        "eyJhbGciOiJSUzI1NiJ9.",
        "postgres://app:",
        "@db/x",
        "-----BEGIN ",
        "-----BEGIN RSA PRIVATE KEY-----\n",
        "-----END RSA PRIVATE KEY-----",
        "PRIVATE KEY",
        "\n-----END EC PRIVATE KEY-----",
        "\nq0Zy7VbN3kLm9XwP2aHs5TgU8cJd1RfE4oIv6YnB0zQx3MlK7pWe9SuD2hGt5CiA",
        "\nq0Zy7VbN3kLm",
        "\nrequirepass",
        "\nlogin bob ",
        "password ",
        "\ndb:5432:",
        "\"auth\":\"",
        "YWJjOmRlZmdo",
        "\nauth_pass ",
        "APP_KEY=",
        "\n- name: DB_PW",
        "\n  value: ",
        "\ndb_pw: |\n  ",
        "\n/srv/.env:",
        "\ndiff a/.env b/.env\n< ",
        "/etc/",
        "xoxb-1234567890",
        "hvs.",
        "--token ",
        "mysql ",
        " -p",
        "curl ",
        " -u ",
        "a:",
        "not",
        "expired",
        ";",
        "sk-",
        "abcdefghijklmnop",
        "\n",
        "\r\n",
        " ",
        "\"",
        "'",
        ".",
        "-----",
        "=",
        "é€😀",
        "0123456789",
        "s3cr3t",
        "\0",
    ];

    /// <summary>Uses random secrets, text and chunk boundaries on two interleaved streams.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void E01_Redact_RandomSplits_MatchesUnsplitOutput() =>
        Check.One(
            Reproducible.Cases(1500),
            Prop.ForAll(ArbMap.Default.ArbFor<DoNotSize<int>>(), seed => AssertSplitMatchesUnsplit(seed.Item)));

    /// <summary>Regression cases: seeds that found a bug in the past.</summary>
    [Theory]
    [InlineData(2043386446)]
    [InlineData(-1429032802)]
    public void E01_Redact_RegressionSeeds_MatchesUnsplitOutput(int seed) => AssertSplitMatchesUnsplit(seed);

    [Theory]
    [InlineData("s3cr3t-välue")]
    [InlineData("aaaa")]
    [InlineData("a b\"c\\d")]
    [InlineData("line one\nline two\nx\nline three")]
    public void E01_Redact_SecretSplitAtEveryOffset_IsMasked(string secret)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(secret);
        var text = Encoding.UTF8.GetBytes($"before {secret} after");
        for (var i = 0; i <= text.Length; i++)
            for (var j = i; j <= text.Length; j++)
                RedactorTestHelper.RedactInChunks(redactor, text, i, j).ShouldBe("before *** after");
        for (var size = 1; size <= text.Length; size++)
            RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(size, text.Length)).ShouldBe("before *** after");
    }

    [Fact]
    public void E01_Redact_LongSecretSplitAtEveryOffset_IsMasked()
    {
        var secret = string.Concat(Enumerable.Range(0, 400).Select(i => (char)('!' + (i * 37 % 90))));
        using var redactor = RedactorTestHelper.CreateRedactor(secret);
        var text = Encoding.UTF8.GetBytes($"<{secret}>");
        for (var i = 0; i <= text.Length; i++)
            RedactorTestHelper.RedactInChunks(redactor, text, i).ShouldBe("<***>");
    }

    [Fact]
    public void E01_Redact_OverlappingSecrets_AreFullyMasked()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("abcd", "abcdefgh", "xabc", "cdef");
        foreach (var (text, expected) in new[] { ("xabcdefgh", "***"), ("abcdabcdefgh", "***"), ("-abcd-", "-***-"), ("xabcde", "***e") })
            for (var i = 0; i <= text.Length; i++)
                RedactorTestHelper.RedactInChunks(redactor, text, i).ShouldBe(expected);
    }

    /// <summary>An idle flush must not emit the prefix of a secret, however long the step produces no output.</summary>
    [Theory]
    [InlineData("hunter2hunter2", "hunter2hunter2")]
    [InlineData("ghp_0123456789abcdefghijklmnopqrstuvwxyz", null)]
    [InlineData("eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0.c2lnbmF0dXJl", null)]
    public void E01_FlushOnIdle_InsideSecret_DoesNotRevealSecret(string secret, string? registered)
    {
        var publicPrefix = registered is null ? secret[..(secret[3] == '_' ? 4 : 3)] : "";
        for (var cut = 1; cut < secret.Length; cut++)
        {
            using var redactor = registered is null ? RedactorTestHelper.CreateRedactor() : RedactorTestHelper.CreateRedactor(registered);
            using var stream = redactor.OpenStream();
            var output = Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes("see " + secret[..cut])));
            output += Encoding.UTF8.GetString(stream.FlushOnIdle());
            // Once the prefix is long enough to be recognized, it is masked.
            var expectedPrefix = output == "see ***" ? "***" : publicPrefix[..Math.Min(cut, publicPrefix.Length)];
            output.ShouldBe("see " + expectedPrefix);
            output += Encoding.UTF8.GetString(stream.FlushOnIdle());
            output += Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes(secret[cut..] + " end")));
            output += Encoding.UTF8.GetString(stream.Complete());
            output.ShouldBe($"see {(expectedPrefix == "***" ? "" : expectedPrefix)}*** end");
        }
    }

    [Fact]
    public void E01_FlushOnIdle_Prompt_IsFlushedCompletely()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("Zq8-value");
        using var stream = redactor.OpenStream();
        var output = Encoding.UTF8.GetString(stream.Append("continue, fee"u8)) + Encoding.UTF8.GetString(stream.FlushOnIdle());
        output.ShouldBe("continue, fee");
    }

    [Fact]
    public void E01_Append_SecretRegisteredMidStream_IsMaskedWhileRegistered()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("first-value");
        using var stream = redactor.OpenStream();
        var output = Encoding.UTF8.GetString(stream.Append("second-value first-val"u8));
        using (redactor.RegisterSecret("later", "second-value"u8))
        {
            output += Encoding.UTF8.GetString(stream.Append("ue second-value sec"u8));
            output += Encoding.UTF8.GetString(stream.Append("ond-value;"u8));
        }

        output += Encoding.UTF8.GetString(stream.Append("second-value"u8)) + Encoding.UTF8.GetString(stream.Complete());
        output.ShouldBe("second-value *** *** ***;second-value");
    }

    [Fact]
    public void E01_Complete_StreamEndsInsideSecret_MasksLongPrefix()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("correct-horse-battery");
        RedactorTestHelper.RedactInChunks(redactor, "killed at correct-horse-ba").ShouldBe("killed at ***");
        RedactorTestHelper.RedactInChunks(redactor, "killed at correct").ShouldBe("killed at correct");
    }

    private static void AssertSplitMatchesUnsplit(int seed)
    {
        var random = new Random(seed);
        var secrets = Enumerable.Range(0, random.Next(0, 4)).Select(_ => CreateRandomSecret(random)).ToArray();
        using var redactor = RedactorTestHelper.CreateRedactor(secrets);
        var (first, second) = (CreateRandomText(random, secrets), CreateRandomText(random, secrets));
        var (expectedFirst, expectedSecond) = (RedactorTestHelper.RedactInChunks(redactor, first),
            RedactorTestHelper.RedactInChunks(redactor, second));
        var (a, b) = RedactInterleaved(random, redactor, first, second);
        a.ShouldBe(expectedFirst, $"seed {seed}: {ToJsonString(first)}");
        b.ShouldBe(expectedSecond, $"seed {seed}: {ToJsonString(second)}");
        foreach (var secret in secrets)
            (a + "\n|\n" + b)
                .Contains(secret, StringComparison.Ordinal)
                .ShouldBeFalse(
                    $"seed {seed}: {JsonSerializer.Serialize(new { secrets, secret, first = ToJsonString(first), second = ToJsonString(second), a, b })}"
                );
    }

    private static (string First, string Second) RedactInterleaved(Random random, Redactor redactor, byte[] first, byte[] second)
    {
        using var a = redactor.OpenStream();
        using var b = redactor.OpenStream();
        var (outputA, outputB) = (new List<byte>(), new List<byte>());
        var (offsetA, offsetB) = (0, 0);
        while (offsetA < first.Length || offsetB < second.Length)
        {
            var isFirst = random.Next(2) == 0;
            var (text, offset) = isFirst ? (first, offsetA) : (second, offsetB);
            var next = Math.Min(text.Length, offset + random.Next(0, random.Next(2) == 0 ? 3 : 40));
            (isFirst ? outputA : outputB).AddRange((isFirst ? a : b).Append(text.AsSpan(offset..next)));
            (offsetA, offsetB) = isFirst ? (next, offsetB) : (offsetA, next);
        }

        outputA.AddRange(a.Complete());
        outputB.AddRange(b.Complete());
        return (Encoding.UTF8.GetString([.. outputA]), Encoding.UTF8.GetString([.. outputB]));
    }

    private static string CreateRandomSecret(Random random)
    {
        // Use a small alphabet so that secrets overlap themselves and each other.
        var letters = random.Next(3) switch { 0 => "ab", 1 => "abcXYZ019-_/+", _ => "ab \"\\&'é\nc" };
        var length = random.Next(4) == 0 ? random.Next(60, 200) : random.Next(4, 12);
        var secret = string.Concat(Enumerable.Range(0, length).Select(_ => letters[random.Next(letters.Length)])).Trim('\n');
        return secret.Length < Redactor.MinSecretLength ? "fallback" : secret;
    }

    private static byte[] CreateRandomText(Random random, string[] secrets)
    {
        var text = new StringBuilder();
        for (var i = random.Next(1, 30); i > 0; i--)
            text.Append(random.Next(5) switch
            {
                0 when secrets.Length > 0 => secrets[random.Next(secrets.Length)],
                1 when secrets.Length > 0 => GetRandomSubstring(random, secrets[random.Next(secrets.Length)]),
                2 when secrets.Length > 0 =>
                    EncodedSecretTests.EnumerateEncodings(secrets[random.Next(secrets.Length)]).ElementAt(random.Next(5)).Form,
                _ => Fragments[random.Next(Fragments.Length)],
            });
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static string GetRandomSubstring(Random random, string secret)
    {
        var from = random.Next(secret.Length);
        return secret[from..random.Next(from, secret.Length)];
    }

    private static string ToJsonString(byte[] text) => JsonSerializer.Serialize(Encoding.UTF8.GetString(text));
}
