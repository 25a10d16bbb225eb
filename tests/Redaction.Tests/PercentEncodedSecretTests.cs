using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;
using Random = System.Random;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Covers invariant E02 for secrets in URLs. Libraries differ in which characters they percent-encode and in the case of the hex digits.
/// </summary>
public sealed class PercentEncodedSecretTests
{
    // For each library: the characters that it leaves unencoded besides letters and digits, and its encoding of a space.
    public static TheoryData<string, string, string> GetLibraryEncodings() => new()
    {
        { "RFC 3986: curl, jq, Uri.EscapeDataString, urllib quote with safe=''", "-_.~", "%20" },
        { "Python urllib.parse.quote", "-_.~/", "%20" },
        { "Python 2 urllib.quote", "-_./", "%20" },
        { "Python quote_plus, Go QueryEscape", "-_.~", "+" },
        { "Go PathEscape", "-_.~$&+=:@", "%20" },
        { "Go URL.String, path", "-_.~$&+,/:;=@", "%20" },
        { "Go url.UserPassword", "-_.~$&+,;=", "%20" },
        { "JavaScript encodeURIComponent", "-_.!~*'()", "%20" },
        { "JavaScript encodeURI", ";/?:@&=+$,#-_.!~*'()", "%20" },
        { "JavaScript escape", "@*_+-./", "%20" },
        { "URLSearchParams, Java URLEncoder, Ruby encode_www_form", "*-._", "+" },
        { "WHATWG address, password", "!$%&'()*+,-._~", "%20" },
        { "WHATWG address, path", "!$%&'()*+,-._~/:;=@[\\]^|", "%20" },
        { "Java URI, path", "_-!.~'()*,;:$&+=@/", "%20" },
        { "PHP urlencode", "-_.", "+" },
        { "HttpUtility.UrlEncode", "-_.!*()", "+" },
    };

    private static readonly string[] Values =
    [
        "wJa1r/XUtn+FEMI/K7MD+bPxRf",
        "p@ss w0rd/+=?&#!",
        "/starts:with,a(sign)",
        "gr\u00F6\u00DFe~|\u20AC'\"<x>",
        "50%off[all]",
        "a%2Fb%zz-and more",
    ];

    [Theory]
    [MemberData(nameof(GetLibraryEncodings))]
    public void E02_Redact_SecretEncodedByLibrary_IsMaskedAtAnySplit(string library, string unencoded, string encodedSpace)
    {
        foreach (var value in Values)
            foreach (var isUpper in (bool[])[true, false])
            {
                using var redactor = RedactorTestHelper.CreateRedactor(value);
                var encodedOnce = PercentEncode(value, unencoded, encodedSpace, isUpper);
                foreach (var form in (string[])[encodedOnce, PercentEncode(encodedOnce, unencoded, encodedSpace, isUpper),
                    PercentEncode(encodedOnce, "-_.~", "+", isUpper)])
                {
                    // WHATWG encoders never encode a percent sign, so encoding twice leaves the existing escapes unchanged.
                    var text = $"postgresql://app:{form}@db-1/shop [{form}]";
                    var redacted = RedactorTestHelper.RedactInChunks(redactor, text);
                    redacted.ShouldBe("postgresql://app:***@db-1/shop [***]", $"{library}: {form}");
                    for (var cut = 1; cut < text.Length; cut++)
                        RedactorTestHelper.RedactInChunks(redactor, text, cut).ShouldBe(redacted);
                    RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(1, text.Length)).ShouldBe(redacted);
                }
            }
    }

    /// <summary>
    /// Also covers encodings that no known library produces: any character may be encoded or not, in uppercase or lowercase hex, once or
    /// twice.
    /// </summary>
    [Fact]
    public void E02_Redact_RandomlyPercentEncodedSecret_IsMasked() => Check.One(
        Reproducible.Cases(1000),
        Prop.ForAll(ArbMap.Default.ArbFor<DoNotSize<int>>(), seed =>
        {
            var random = new Random(seed.Item);
            var value = string.Concat(Enumerable.Range(0, random.Next(4, 90)).Select(_ => "abXY09/+=&%2Fe:@ "[random.Next(17)]));
            // Without its own escapes, such a secret is too short to search for. The next test covers its usual encoding.
            if (value.Length - (2 * value.Count(c => c == '%')) < 4)
                return;

            using var redactor = RedactorTestHelper.CreateRedactor(value);
            var encoded = value;
            for (var times = random.Next(1, 3); times > 0; times--)
                encoded = string.Concat(
                    encoded.Select(c => c == '%' || random.Next(3) == 0 ? EscapeByte((byte)c, random.Next(2) == 0) : c.ToString()));
            var text = $"<{encoded}>";
            var cuts = Enumerable.Range(0, random.Next(8)).Select(_ => random.Next(text.Length)).Order().ToArray();

            RedactorTestHelper.RedactInChunks(redactor, text, cuts).ShouldBe("<***>", $"seed {seed.Item}: {value} as {encoded}");
        }));

    [Theory]
    [InlineData("%a0+")]
    [InlineData("%41%42/")]
    public void E02_Redact_ShortSecretWithItsOwnEscape_IsMaskedInAUrl(string value)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(value);

        RedactorTestHelper.RedactInChunks(redactor, $"<{Uri.EscapeDataString(value)}>").ShouldBe("<***>");
    }

    /// <summary>Covers other encodings of the secret that are then percent-encoded for a URL.</summary>
    [Fact]
    public void E02_Redact_EncodedSecretEscapedForUrl_IsMasked()
    {
        const string value = "p@ss\"w0rd?>>?";
        using var redactor = RedactorTestHelper.CreateRedactor(value);
        foreach (var (name, form) in EncodedSecretTests.EnumerateEncodings(value).Where(f => f.Name != "UTF-16"))
            RedactorTestHelper.RedactInChunks(redactor, $"?q={Uri.EscapeDataString(form)}&n=1").ShouldBe("?q=***&n=1", name);
    }

    [Theory]
    [InlineData("done 10%")]
    [InlineData("50%2")]
    [InlineData("100%25 %zz %")]
    [InlineData("a%20b%2")]
    public void Redact_UnrelatedPercentSigns_AreUnchanged(string text)
    {
        using var redactor = RedactorTestHelper.CreateRedactor("hunter2hunter2");

        RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(1, text.Length)).ShouldBe(text);
    }

    [Fact]
    public void E01_FlushOnIdle_AfterPercentSign_FlushesItButNoSecretPrefix()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("/srv/secret/value");
        using var stream = redactor.OpenStream();

        var output = Encoding.UTF8.GetString(stream.Append("done 10%"u8)) + Encoding.UTF8.GetString(stream.FlushOnIdle());
        output.ShouldBe("done 10%");
        output += Encoding.UTF8.GetString(stream.Append("; %2"u8)) + Encoding.UTF8.GetString(stream.FlushOnIdle());
        output.ShouldBe("done 10%; ");
        output += Encoding.UTF8.GetString(stream.Append("Fsrv%2Fsecret%2Fvalue."u8)) + Encoding.UTF8.GetString(stream.Complete());
        output.ShouldBe("done 10%; ***.");
    }

    [Fact]
    public void E01_Complete_StreamEndsInsideEncodedSecret_MasksPrefix()
    {
        using var redactor = RedactorTestHelper.CreateRedactor("correct/horse/battery");

        RedactorTestHelper.RedactInChunks(redactor, "killed at correct%2Fhorse%2").ShouldBe("killed at ***");
    }

    private static string PercentEncode(string value, string unencoded, string encodedSpace, bool isUpper) =>
        string.Concat(Encoding.UTF8.GetBytes(value).Select(b =>
        char.IsAsciiLetterOrDigit((char)b) || unencoded.Contains((char)b, StringComparison.Ordinal) ? ((char)b).ToString()
            : b == ' ' ? encodedSpace : EscapeByte(b, isUpper)));

    private static string EscapeByte(byte b, bool isUpper) => "%" + b.ToString(isUpper ? "X2" : "x2", CultureInfo.InvariantCulture);
}
