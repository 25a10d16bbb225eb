using System.Net;
using System.Text.Encodings.Web;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Covers invariant E02: a secret is masked in every encoding that programs print. The encodings come from .NET's encoders, not from the
/// code under test.
/// </summary>
public sealed class FormTests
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

    public static TheoryData<string, string, string> All()
    {
        var data = new TheoryData<string, string, string>();
        foreach (var value in Values)
            foreach (var (name, form) in Forms(value))
                data.Add(value, name, form);
        return data;
    }

    [Theory]
    [MemberData(nameof(All))]
    public void E02_ValueInAnyForm_IsMasked(string value, string name, string form)
    {
        using var redactor = Shown.With(value);
        var text = $"[{form}]";
        var shown = Shown.Of(redactor, text);
        shown.ShouldBe("[***]", name);
        Shown.Of(redactor, text, Shown.Every(1, Encoding.UTF8.GetByteCount(text))).ShouldBe(shown);
        redactor.Counts.ShouldContain(c => c.Rule == "value:c0" && c.Count >= 1);
    }

    /// <summary>The secret is embedded at various offsets in a longer text that is encoded as a whole.</summary>
    [Theory]
    [InlineData("hunter2!hunter2!")]
    [InlineData("abcdef")]
    public void E02_Base64OfSomethingLonger_ShowsNothingOfIt(string value)
    {
        using var redactor = Shown.With(value);
        for (var offset = 0; offset < 7; offset++)
            foreach (var isUrl in new[] { false, true })
            {
                var whole = Convert.ToBase64String(Encoding.UTF8.GetBytes(new string('~', offset) + value + "~~~~~"));
                whole = isUrl ? whole.Replace('+', '-').Replace('/', '_').TrimEnd('=') : whole;
                var shown = Shown.Of(redactor, whole);
                shown.ShouldContain("***");
                // The unmasked characters may contain only a few bits of the secret's first and last byte.
                var left = shown.Split("***").Sum(part => part.Trim('=').Length);
                left.ShouldBeLessThanOrEqualTo(((offset + 5) * 8 / 6) + 4);
            }
    }

    [Theory]
    [InlineData(64, "\n")]
    [InlineData(76, "\n")]
    [InlineData(76, "\r\n")]
    [InlineData(60, "\n")]
    public void E02_LineBreaksAtUsualColumns_DoNotHideAValue(int columns, string lineBreak)
    {
        const string value = "a-rather-long-value-that-does-not-fit-on-one-line-of-base64-output-or-any-other";
        using var redactor = Shown.With(value);
        for (var offset = 0; offset < 90; offset++)
            foreach (var text in new[]
            {
                Convert.ToBase64String(Encoding.UTF8.GetBytes(new string('~', offset) + value)),
                new string('~', offset * 2) + Convert.ToHexStringLower(Encoding.UTF8.GetBytes(value)),
                new string('~', offset) + value,
            })
            {
                var wrapped = string.Join(lineBreak, text.Chunk(columns).Select(line => new string(line)));
                var shown = Shown.Of(redactor, wrapped);
                Shown.Of(redactor, wrapped, Shown.Every(7, wrapped.Length)).ShouldBe(shown);
                shown.ShouldContain("***");
                var left = shown.Split("***").Sum(part => part.Count(c => c is not ('=' or '\n' or '\r')));
                left.ShouldBeLessThanOrEqualTo(
                    (text.Contains('~', StringComparison.Ordinal) ? text.LastIndexOf('~') + 1 : (offset * 4 / 3) + 2) + 4,
                    wrapped
                );
            }
    }

    /// <summary>If at least eight characters of the secret precede the line break, the break can be at any column.</summary>
    [Fact]
    public void E02_LineBreakAnywhereFromTheEighthCharacter_DoesNotHideAValue()
    {
        const string value = "0123456789abcdef";
        using var redactor = Shown.With(value);
        for (var at = 8; at < value.Length; at++)
            Shown.Of(redactor, value[..at] + "\n" + value[at..] + "!").ShouldBe("***!");
    }

    [Fact]
    public void E02_MultiLineJson_IsMaskedByField()
    {
        using var redactor = Shown.With("{\n  \"user\": \"app\",\n  \"key\": \"0123456789\"\n}\n");
        Shown.Of(redactor, "1: \"key\": \"0123456789\"\n2: ok").ShouldBe("1: \"key\": \"***\"\n2: ok");
        Shown.Of(redactor, "> {\r\n  \"user\": \"app\",\r\n  \"key\": \"0123456789\"\r\n} <")
            .ShouldBe("> {\r\n  \"user\": \"app\",\r\n  \"key\": \"***\"\r\n} <");
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("äöü")]
    [InlineData("ab\n\n\n")]
    [InlineData("")]
    public void E02_ValueUnderFourCharacters_IsRefused(string value)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        Should.Throw<SecretRefusedException>(() => redactor.RegisterSecret("cred-1", Encoding.UTF8.GetBytes(value))).Code.ShouldBe("secret_too_short");
    }

    [Fact]
    public void ValuesBeyondTheBounds_AreRefused()
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        Should.Throw<SecretRefusedException>(() => redactor.RegisterSecret("c", new byte[Redactor.MaxSecretBytes + 1])).Code.ShouldBe("secret_too_long");
        for (var i = 0; i < Redactor.MaxSecrets; i++)
            redactor.RegisterSecret("c", Encoding.ASCII.GetBytes($"value-{i}"));
        Should.Throw<SecretRefusedException>(() => redactor.RegisterSecret("c", "value"u8)).Code.ShouldBe("too_many_secrets");
    }

    [Fact]
    public void BinaryValue_IsMasked()
    {
        byte[] value = [.. Enumerable.Range(0, 256).Select(i => (byte)i)];
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        redactor.RegisterSecret("key", value);
        Shown.Of(redactor, [(byte)'<', .. value, (byte)'>']).ShouldBe("<***>");
        Shown.Of(redactor, Convert.ToBase64String(value)).ShouldBe("***");
    }

    [Fact]
    public void Disposed_NothingIsLeftOfTheValues()
    {
        var redactor = new Redactor(RedactionRules.BuiltIn);
        var lease = redactor.RegisterSecret("c", "hunter2-hunter2"u8);
        var automaton = redactor.GetOrBuildAutomaton();
        automaton.ByteClasses.ShouldContain(c => c != 0);
        lease.Dispose();
        automaton.ByteClasses.ShouldAllBe(c => c == 0);
        automaton.Transitions.ShouldAllBe(c => c == 0);
        Shown.Of(redactor, "hunter2-hunter2").ShouldBe("hunter2-hunter2");
        redactor.Dispose();
    }

    internal static IEnumerable<(string Name, string Form)> Forms(string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        yield return ("raw", value);
        yield return ("base64", Convert.ToBase64String(bytes));
        yield return ("hex", Convert.ToHexStringLower(bytes));
        yield return ("URL", Uri.EscapeDataString(value));
        yield return ("JSON", Json(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping));
        yield return ("JSON, default", Json(value, JavaScriptEncoder.Default));
        yield return ("JSON in JSON", Json(Json(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping), JavaScriptEncoder.UnsafeRelaxedJsonEscaping));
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

    private static string Json(string value, JavaScriptEncoder encoder) => encoder.Encode(value);
}
