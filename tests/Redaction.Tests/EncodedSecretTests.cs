using System.Net;
using System.Text.Encodings.Web;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Covers invariant E02: a secret is masked in every encoding that programs print. The encodings come from .NET's encoders, not from the
/// code under test.
/// </summary>
public sealed class EncodedSecretTests
{
    private static readonly string[] Values =
    [
        "hunter2!",
        "p@ss w0rd/+=?&",
        "quote\"back\\slash'tick",
        "größe-€-😀",
        "<tag>&amp;",
        "abcd",
        "tab\tand\nline",
        new string('k', 300) + "-end",
    ];

    public static TheoryData<string, string, string> GetEncodedValues()
    {
        var data = new TheoryData<string, string, string>();
        foreach (var value in Values)
            foreach (var (name, form) in EnumerateEncodings(value))
                data.Add(value, name, form);
        return data;
    }

    [Theory]
    [MemberData(nameof(GetEncodedValues))]
    public void E02_Redact_SecretInAnyEncoding_IsMasked(string value, string encodingName, string encoded)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(value);
        var text = $"[{encoded}]";
        var redacted = RedactorTestHelper.RedactInChunks(redactor, text);
        redacted.ShouldBe("[***]", encodingName);
        RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(1, Encoding.UTF8.GetByteCount(text))).ShouldBe(redacted);
        redactor.Counts.ShouldContain(c => c.Rule == "value:c0" && c.Count >= 1);
    }

    /// <summary>The secret is embedded at various offsets in a longer text that is encoded as a whole.</summary>
    [Theory]
    [InlineData("hunter2!hunter2!")]
    [InlineData("abcdef")]
    public void E02_Redact_SecretInsideLongerBase64_IsMasked(string value)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(value);
        for (var offset = 0; offset < 7; offset++)
            foreach (var isUrl in new[] { false, true })
            {
                var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(new string('~', offset) + value + "~~~~~"));
                encoded = isUrl ? encoded.Replace('+', '-').Replace('/', '_').TrimEnd('=') : encoded;
                var redacted = RedactorTestHelper.RedactInChunks(redactor, encoded);
                redacted.ShouldContain("***");
                // The unmasked characters may contain only a few bits of the secret's first and last byte.
                var unmaskedLength = redacted.Split("***").Sum(part => part.Trim('=').Length);
                unmaskedLength.ShouldBeLessThanOrEqualTo(((offset + 5) * 8 / 6) + 4);
            }
    }

    [Theory]
    [InlineData(64, "\n")]
    [InlineData(76, "\n")]
    [InlineData(76, "\r\n")]
    [InlineData(60, "\n")]
    public void E02_Redact_SecretWrappedAtCommonColumns_IsMasked(int columns, string lineBreak)
    {
        const string value = "a-rather-long-value-that-does-not-fit-on-one-line-of-base64-output-or-any-other";
        using var redactor = RedactorTestHelper.CreateRedactor(value);
        for (var offset = 0; offset < 90; offset++)
            foreach (var text in new[]
            {
                Convert.ToBase64String(Encoding.UTF8.GetBytes(new string('~', offset) + value)),
                new string('~', offset * 2) + Convert.ToHexStringLower(Encoding.UTF8.GetBytes(value)),
                new string('~', offset) + value,
            })
            {
                var wrapped = string.Join(lineBreak, text.Chunk(columns).Select(line => new string(line)));
                var redacted = RedactorTestHelper.RedactInChunks(redactor, wrapped);
                RedactorTestHelper.RedactInChunks(redactor, wrapped, RedactorTestHelper.GetSplitOffsets(7, wrapped.Length)).ShouldBe(redacted);
                redacted.ShouldContain("***");
                var unmaskedLength = redacted.Split("***").Sum(part => part.Count(c => c is not ('=' or '\n' or '\r')));
                unmaskedLength.ShouldBeLessThanOrEqualTo(
                    (text.Contains('~', StringComparison.Ordinal) ? text.LastIndexOf('~') + 1 : (offset * 4 / 3) + 2) + 4,
                    wrapped
                );
            }
    }

    /// <summary>If at least eight characters of the secret precede the line break, the break can be at any column.</summary>
    [Fact]
    public void E02_Redact_LineBreakAfterEighthCharacter_IsMasked()
    {
        const string value = "0123456789abcdef";
        using var redactor = RedactorTestHelper.CreateRedactor(value);
        for (var index = 8; index < value.Length; index++)
            RedactorTestHelper.RedactInChunks(redactor, value[..index] + "\n" + value[index..] + "!").ShouldBe("***!");
    }

    [Fact]
    public void E02_Redact_MultiLineJsonSecret_IsMaskedByField()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("{\n  \"user\": \"app\",\n  \"key\": \"0123456789\"\n}\n");
        RedactorTestHelper.RedactInChunks(redactor, "1: \"key\": \"0123456789\"\n2: ok").ShouldBe("1: \"key\": \"***\"\n2: ok");
        RedactorTestHelper.RedactInChunks(redactor, "> {\r\n  \"user\": \"app\",\r\n  \"key\": \"0123456789\"\r\n} <")
            .ShouldBe("> {\r\n  \"user\": \"app\",\r\n  \"key\": \"***\"\r\n} <");
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("äöü")]
    [InlineData("ab\n\n\n")]
    [InlineData("")]
    public void E02_RegisterSecret_FewerThanFourCharacters_Throws(string value)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        Should.Throw<SecretRefusedException>(() => redactor.RegisterSecret("cred-1", Encoding.UTF8.GetBytes(value))).Code.ShouldBe("secret_too_short");
    }

    [Fact]
    public void RegisterSecret_TooLongOrTooMany_Throws()
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        Should.Throw<SecretRefusedException>(() => redactor.RegisterSecret("c", new byte[Redactor.MaxSecretBytes + 1])).Code.ShouldBe("secret_too_long");
        for (var i = 0; i < Redactor.MaxSecrets; i++)
            redactor.RegisterSecret("c", Encoding.ASCII.GetBytes($"value-{i}"));
        Should.Throw<SecretRefusedException>(() => redactor.RegisterSecret("c", "value"u8)).Code.ShouldBe("too_many_secrets");
    }

    [Fact]
    public void Redact_BinarySecret_IsMasked()
    {
        byte[] value = [.. Enumerable.Range(0, 256).Select(i => (byte)i)];
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        redactor.RegisterSecret("key", value);
        RedactorTestHelper.RedactInChunks(redactor, [(byte)'<', .. value, (byte)'>']).ShouldBe("<***>");
        RedactorTestHelper.RedactInChunks(redactor, Convert.ToBase64String(value)).ShouldBe("***");
    }

    [Fact]
    public void RegisterSecret_LeaseDisposed_ZeroesAutomaton()
    {
        var redactor = new Redactor(RedactionRules.BuiltIn);
        var lease = redactor.RegisterSecret("c", "hunter2-hunter2"u8);
        var automaton = redactor.GetOrBuildAutomaton();
        automaton.ByteClasses.ShouldContain(c => c != 0);
        lease.Dispose();
        automaton.ByteClasses.ShouldAllBe(c => c == 0);
        automaton.Transitions.ShouldAllBe(c => c == 0);
        RedactorTestHelper.RedactInChunks(redactor, "hunter2-hunter2").ShouldBe("hunter2-hunter2");
        redactor.Dispose();
    }

    internal static IEnumerable<(string Name, string Form)> EnumerateEncodings(string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        yield return ("raw", value);
        yield return ("base64", Convert.ToBase64String(bytes));
        yield return ("hex", Convert.ToHexStringLower(bytes));
        yield return ("URL", Uri.EscapeDataString(value));
        yield return ("JSON", EncodeJson(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping));
        yield return ("JSON, default", EncodeJson(value, JavaScriptEncoder.Default));
        yield return ("JSON in JSON", EncodeJson(EncodeJson(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping), JavaScriptEncoder.UnsafeRelaxedJsonEscaping));
        yield return ("base64url", Convert.ToBase64String(bytes).Replace('+', '-').Replace('/', '_').TrimEnd('='));
        yield return ("base64 of a line", Convert.ToBase64String([.. bytes, (byte)'\n']));
        yield return ("HEX", Convert.ToHexString(bytes));
        if (value.Length < 100)
        {
            yield return (
                "hex with colons",
                Convert.ToHexString(bytes).Chunk(2).Aggregate("", (all, pair) => all + (all.Length == 0 ? "" : ":") + new string(pair))
            );
            yield return ("hex in C", string.Concat(bytes.Select(b => $"\\x{b:x2}")));
            yield return ("UTF-16", Encoding.Unicode.GetString(Encoding.Unicode.GetBytes(value)));
        }

        yield return ("form", WebUtility.UrlEncode(value));
        yield return (
            "URL, lower",
            string.Concat(
                bytes.Select(b =>
                    char.IsAsciiLetterOrDigit((char)b) || "-_.~".Contains((char)b, StringComparison.Ordinal) ? ((char)b).ToString() : $"%{b:x2}"
                )
            )
        );
        yield return (
            "HTML",
            WebUtility
                .HtmlEncode(value)
                .Replace("&#246;", "ö", StringComparison.Ordinal)
                .Replace("&#223;", "ß", StringComparison.Ordinal)
                .Replace("&#128512;", "😀", StringComparison.Ordinal)
        );
        yield return ("upper case", string.Concat(value.Select(c => char.IsAscii(c) ? char.ToUpperInvariant(c) : c)));
        yield return ("shell", value.Replace("'", "'\\''", StringComparison.Ordinal));
        yield return ("SQL", value.Replace("'", "''", StringComparison.Ordinal));
    }

    private static string EncodeJson(string value, JavaScriptEncoder encoder) => encoder.Encode(value);
}
