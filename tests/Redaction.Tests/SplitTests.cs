using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;
using Random = System.Random;

namespace Cavra.Actors.Redaction;

/// <summary>Covers invariant E01: the redacted output does not depend on how the input is split into chunks.</summary>
public sealed class SplitTests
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
    public void E01_AnySplit_ShowsWhatTheWholeShows_AndNoSecret() =>
        Check.One(
            Reproducible.Cases(1500),
            Prop.ForAll(ArbMap.Default.ArbFor<DoNotSize<int>>(), any => AnySplit_ShowsWhatTheWholeShows(any.Item)));

    /// <summary>Regression cases: seeds that found a bug in the past.</summary>
    [Theory]
    [InlineData(2043386446)]
    public void E01_SplitsThatFoundSomething(int seed) => AnySplit_ShowsWhatTheWholeShows(seed);

    [Theory]
    [InlineData("s3cr3t-välue")]
    [InlineData("aaaa")]
    [InlineData("a b\"c\\d")]
    [InlineData("line one\nline two\nx\nline three")]
    public void E01_SecretCutAtEveryOffset_IsNeverShown(string secret)
    {
        using var redactor = Shown.With(secret);
        var text = Encoding.UTF8.GetBytes($"before {secret} after");
        for (var i = 0; i <= text.Length; i++)
            for (var j = i; j <= text.Length; j++)
                Shown.Of(redactor, text, i, j).ShouldBe("before *** after");
        for (var size = 1; size <= text.Length; size++)
            Shown.Of(redactor, text, Shown.Every(size, text.Length)).ShouldBe("before *** after");
    }

    [Fact]
    public void E01_LongSecretCutAtEveryOffset_IsNeverShown()
    {
        var secret = string.Concat(Enumerable.Range(0, 400).Select(i => (char)('!' + (i * 37 % 90))));
        using var redactor = Shown.With(secret);
        var text = Encoding.UTF8.GetBytes($"<{secret}>");
        for (var i = 0; i <= text.Length; i++)
            Shown.Of(redactor, text, i).ShouldBe("<***>");
    }

    [Fact]
    public void E01_SecretsWithinEachOther_AreMaskedWhole()
    {
        using var redactor = Shown.With("abcd", "abcdefgh", "xabc", "cdef");
        foreach (var (text, shown) in new[] { ("xabcdefgh", "***"), ("abcdabcdefgh", "***"), ("-abcd-", "-***-"), ("xabcde", "***e") })
            for (var i = 0; i <= text.Length; i++)
                Shown.Of(redactor, text, i).ShouldBe(shown);
    }

    /// <summary>An idle flush must not emit the prefix of a secret, however long the step produces no output.</summary>
    [Theory]
    [InlineData("hunter2hunter2", "hunter2hunter2")]
    [InlineData("ghp_0123456789abcdefghijklmnopqrstuvwxyz", null)]
    [InlineData("eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0.c2lnbmF0dXJl", null)]
    public void E01_SilenceInTheMiddleOfASecret_ShowsNothingOfIt(string secret, string? registered)
    {
        var opening = registered is null ? secret[..(secret[3] == '_' ? 4 : 3)] : "";
        for (var cut = 1; cut < secret.Length; cut++)
        {
            using var redactor = registered is null ? Shown.With() : Shown.With(registered);
            using var stream = redactor.OpenStream();
            var shown = Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes("see " + secret[..cut])));
            shown += Encoding.UTF8.GetString(stream.FlushOnIdle());
            // Once the prefix is long enough to be recognized, it is masked.
            var begun = shown == "see ***" ? "***" : opening[..Math.Min(cut, opening.Length)];
            shown.ShouldBe("see " + begun);
            shown += Encoding.UTF8.GetString(stream.FlushOnIdle());
            shown += Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes(secret[cut..] + " end")));
            shown += Encoding.UTF8.GetString(stream.Complete());
            shown.ShouldBe($"see {(begun == "***" ? "" : begun)}*** end");
        }
    }

    [Fact]
    public void E01_Silence_ShowsAPromptWhole()
    {
        using var redactor = Shown.With("Zq8-value");
        using var stream = redactor.OpenStream();
        var shown = Encoding.UTF8.GetString(stream.Append("continue, fee"u8)) + Encoding.UTF8.GetString(stream.FlushOnIdle());
        shown.ShouldBe("continue, fee");
    }

    [Fact]
    public void E01_ValueRegisteredMeanwhile_IsMaskedFromThenOn()
    {
        using var redactor = Shown.With("first-value");
        using var stream = redactor.OpenStream();
        var shown = Encoding.UTF8.GetString(stream.Append("second-value first-val"u8));
        using (redactor.RegisterSecret("later", "second-value"u8))
        {
            shown += Encoding.UTF8.GetString(stream.Append("ue second-value sec"u8));
            shown += Encoding.UTF8.GetString(stream.Append("ond-value;"u8));
        }

        shown += Encoding.UTF8.GetString(stream.Append("second-value"u8)) + Encoding.UTF8.GetString(stream.Complete());
        shown.ShouldBe("second-value *** *** ***;second-value");
    }

    [Fact]
    public void E01_StreamThatEndsWithinASecret_ShowsNoPartOfIt()
    {
        using var redactor = Shown.With("correct-horse-battery");
        Shown.Of(redactor, "killed at correct-horse-ba").ShouldBe("killed at ***");
        Shown.Of(redactor, "killed at correct").ShouldBe("killed at correct");
    }

    private static void AnySplit_ShowsWhatTheWholeShows(int seed)
    {
        var random = new Random(seed);
        var secrets = Enumerable.Range(0, random.Next(0, 4)).Select(_ => AnySecret(random)).ToArray();
        using var redactor = Shown.With(secrets);
        var (first, second) = (AnyText(random, secrets), AnyText(random, secrets));
        var (whole, other) = (Shown.Of(redactor, first), Shown.Of(redactor, second));
        var (a, b) = ByTurns(random, redactor, first, second);
        a.ShouldBe(whole, $"seed {seed}: {Escaped(first)}");
        b.ShouldBe(other, $"seed {seed}: {Escaped(second)}");
        foreach (var secret in secrets)
            (a + "\n|\n" + b)
                .Contains(secret, StringComparison.Ordinal)
                .ShouldBeFalse(
                    $"seed {seed}: {JsonSerializer.Serialize(new { secrets, secret, first = Escaped(first), second = Escaped(second), a, b })}"
                );
    }

    private static (string First, string Second) ByTurns(Random random, Redactor redactor, byte[] first, byte[] second)
    {
        using var a = redactor.OpenStream();
        using var b = redactor.OpenStream();
        var (shownA, shownB) = (new List<byte>(), new List<byte>());
        var (atA, atB) = (0, 0);
        while (atA < first.Length || atB < second.Length)
        {
            var isFirst = random.Next(2) == 0;
            var (text, at) = isFirst ? (first, atA) : (second, atB);
            var next = Math.Min(text.Length, at + random.Next(0, random.Next(2) == 0 ? 3 : 40));
            (isFirst ? shownA : shownB).AddRange((isFirst ? a : b).Append(text.AsSpan(at..next)));
            (atA, atB) = isFirst ? (next, atB) : (atA, next);
        }

        shownA.AddRange(a.Complete());
        shownB.AddRange(b.Complete());
        return (Encoding.UTF8.GetString([.. shownA]), Encoding.UTF8.GetString([.. shownB]));
    }

    private static string AnySecret(Random random)
    {
        // Use a small alphabet so that secrets overlap themselves and each other.
        var letters = random.Next(3) switch { 0 => "ab", 1 => "abcXYZ019-_/+", _ => "ab \"\\&'é\nc" };
        var length = random.Next(4) == 0 ? random.Next(60, 200) : random.Next(4, 12);
        var secret = string.Concat(Enumerable.Range(0, length).Select(_ => letters[random.Next(letters.Length)])).Trim('\n');
        return secret.Length < Redactor.MinSecretLength ? "fallback" : secret;
    }

    private static byte[] AnyText(Random random, string[] secrets)
    {
        var text = new StringBuilder();
        for (var i = random.Next(1, 30); i > 0; i--)
            text.Append(random.Next(5) switch
            {
                0 when secrets.Length > 0 => secrets[random.Next(secrets.Length)],
                1 when secrets.Length > 0 => Part(random, secrets[random.Next(secrets.Length)]),
                2 when secrets.Length > 0 => FormTests.Forms(secrets[random.Next(secrets.Length)]).ElementAt(random.Next(5)).Form,
                _ => Fragments[random.Next(Fragments.Length)],
            });
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static string Part(Random random, string secret)
    {
        var from = random.Next(secret.Length);
        return secret[from..random.Next(from, secret.Length)];
    }

    private static string Escaped(byte[] text) => JsonSerializer.Serialize(Encoding.UTF8.GetString(text));
}
