using System.Text.RegularExpressions;
using Random = System.Random;

namespace Cavra.Actors.Redaction;

/// <summary>Tests custom redaction patterns, which use a restricted regex language that is validated when the patterns are parsed.</summary>
public sealed class RedactionPatternTests
{
    [Theory]
    [InlineData("CORP-[A-Z0-9]{8}", "x CORP-AB12CD34 y", "x *** y")]
    [InlineData("employee id: (\\d{6})", "employee id: 123456!", "employee id: ***!")]
    [InlineData("(?i)\\b(?:acct|konto)[ #]{1,3}([0-9-]+)", "KONTO #12-34, subacct 9", "KONTO #***, subacct 9")]
    [InlineData("geheim\\.(\\w+)\\.", "geheim.abc.def", "geheim.***.def")]
    [InlineData("über[a-z]{3}", "überabc", "***")]
    [InlineData("id=<([^>]{1,40})>", "id=<secret thing> rest", "id=<***> rest")]
    public void Redact_CustomPattern_MasksMatch(string pattern, string text, string expected)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(RedactionRules.Parse("# ours\n\nours: " + pattern));
        RedactorTestHelper.RedactInChunks(redactor, text).ShouldBe(expected);
        redactor.Counts.ShouldBe([new RedactionCount("ours", 1)]);
        foreach (var size in new[] { 1, 2, 3, 5 })
            RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(size, System.Text.Encoding.UTF8.GetByteCount(text)))
                .ShouldBe(expected);
    }

    [Theory]
    [InlineData("ab[0-9]+", "too short")]
    [InlineData("[0-9]{6}", "too short")]
    [InlineData(".*secret", "too short")]
    [InlineData("abc(", "empty or not closed")]
    [InlineData("abc(d)(e)", "only one capture group")]
    [InlineData("abc(d|e)", "only one capture group")]
    [InlineData("abc[z-a]", "ascending order")]
    [InlineData("abc[", "not closed")]
    [InlineData("abc\\1", "not a supported escape")]
    [InlineData("abcd{2,1}", "where m is at least n")]
    [InlineData("abcd{x}", "a quantifier must be")]
    [InlineData("abcd{4000}e{4000}", "bytes of lookahead")]
    [InlineData("abc$", "must be escaped with a backslash")]
    [InlineData("abc\\", "ends with a backslash")]
    [InlineData("(?:abc|x)y", "too short")]
    public void Parse_UnsupportedPattern_ThrowsWithLineNumber(string pattern, string problem)
    {
        var error = Should.Throw<RedactionRulesException>(() => RedactionRules.Parse($"good: fine[0-9]\nbad: {pattern}\nno pattern"));
        error.Problems.Length.ShouldBe(2);
        error.Problems[0].ShouldStartWith("line 2: ");
        error.Problems[0].ShouldContain(problem);
        error.Problems[1].ShouldStartWith("line 3: ");
    }

    /// <summary>Compares the result with a .NET regular expression in which every quantifier is possessive.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void Redact_RandomPattern_MatchesDotNetRegex()
    {
        for (var seed = 0; seed < 400; seed++)
        {
            var random = new Random(seed);
            var (pattern, regex) = CreateRandomPattern(random);
            using var redactor = RedactorTestHelper.CreateRedactor(RedactionRules.Parse("r: " + pattern));
            for (var i = 0; i < 10; i++)
            {
                var text = string.Concat(Enumerable.Range(0, 40).Select(_ => random.Next(6) == 0 ? "key" : "kab1-"[random.Next(5)].ToString()));
                RedactorTestHelper.RedactInChunks(redactor, text).ShouldBe(MaskWithRegex(regex, text), $"seed {seed}: {pattern} on {text}");
            }
        }
    }

    [Fact]
    public void Load_MissingFile_Throws() => Should.Throw<RedactionRulesException>(() => RedactionRules.Load("/nonexistent/redaction"));

    [Fact]
    public void Load_Latin1File_Throws()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "key: cl\u00E9-[0-9]{8}", Encoding.Latin1);

        Should.Throw<RedactionRulesException>(() => RedactionRules.Load(path)).Message.ShouldContain("UTF-8");
        File.Delete(path);
    }

    // A match can start at any position. Every character that a match covers is masked.
    private static string MaskWithRegex(Regex regex, string text)
    {
        var isMasked = new bool[text.Length];
        for (var index = 0; index < text.Length; index++)
            if (regex.Match(text, index) is { Success: true } match && match.Index == index)
                Array.Fill(isMasked, value: true, index, match.Length);
        var masked = "";
        for (var index = 0; index < text.Length; index++)
            masked += !isMasked[index] ? text[index].ToString() : index == 0 || !isMasked[index - 1] ? "***" : "";
        return masked;
    }

    private static (string Pattern, Regex Regex) CreateRandomPattern(Random random)
    {
        var (pattern, regex) = ("key", "\\Gkey");
        for (var i = random.Next(1, 4); i > 0; i--)
        {
            var set = new[] { "[ab]", "[^k]", "1", "\\d", "[a-]", "\\w" }[random.Next(6)];
            var minCount = random.Next(0, 3);
            var quantifier = $"{{{minCount},{minCount + random.Next(1, 4)}}}";
            pattern += set + quantifier;
            regex += $"(?>{set}{quantifier})";
        }

        return (pattern, new Regex(regex, RegexOptions.None, TimeSpan.FromSeconds(5)));
    }
}
