using System.Reflection;
using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Stalls;

/// <summary>The product's generated expressions have no timeout, so a repetition inside a repetition, as in <c>(a+)*$</c>, can hang it.</summary>
[Trait("Tier", "Fast")]
public sealed class RegexBacktrackingTests
{
    private const BindingFlags Members = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly TimeSpan MatchTimeout = TimeSpan.FromMinutes(1);

    [Fact]
    public void GeneratedRegex_InEveryAssembly_RepeatsNoGroupThatRepeatsItself()
    {
        var expressions = Directory.GetFiles(AppContext.BaseDirectory, "Cavra.Actors.*.dll")
            .Select(Path.GetFileNameWithoutExtension)
            .Except(["Cavra.Actors.System", "Cavra.Actors.Testing"])
            .SelectMany(name => Assembly.Load(name!).GetTypes())
            .SelectMany(type => type.GetMembers(Members))
            .Select(member => (Name: $"{member.DeclaringType!.Name}.{member.Name}", Regex: member.GetCustomAttribute<GeneratedRegexAttribute>()))
            .Where(member => member.Regex is not null && !member.Regex.Options.HasFlag(RegexOptions.NonBacktracking))
            .ToList();

        expressions.ShouldContain(member => member.Name == "SettingNameClassifier.CertainRegex");
        expressions.Where(member => HasNestedRepetition(member.Regex!.Pattern, member.Regex.Options)).Select(member => member.Name).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("key(_?[0-9]+|_old)*$", true)]
    [InlineData(@"(a(\w+ ?){2,})b", true)]
    [InlineData("key(_?[0-9]|_old)*$", false)]
    [InlineData("(?>[0-9]+)*$", false)]
    [InlineData(@"([(]\)-[0-9]+)+", false)]
    public void Pattern_WithRepeatedGroup_IsReportedIfAmbiguous(string pattern, bool isReported) =>
        HasNestedRepetition(pattern, RegexOptions.None).ShouldBe(isReported);

    private static bool HasNestedRepetition(string pattern, RegexOptions options) => FindRepeatedGroups(pattern)
        .Where(group => !group.StartsWith("(?>", StringComparison.Ordinal))
        .Select(group => new Regex($@"\A{group}\z", options, MatchTimeout))
        .Any(group => Enumerable.Range(0, 128).Any(code => group.IsMatch([(char)code]) && group.IsMatch(new string((char)code, 8))));

    private static IEnumerable<string> FindRepeatedGroups(string pattern)
    {
        var starts = new Stack<int>();
        var tokens = new Regex(@"\\.|\[\^?\]?(\\.|[^\\\]])*\]|\(|\)(?<unbounded>[*+]|\{[0-9]+,\})?", RegexOptions.ExplicitCapture, MatchTimeout);
        foreach (Match token in tokens.Matches(pattern))
        {
            if (token.Value == "(") starts.Push(token.Index);
            if (token.Value[0] != ')') continue;
            var start = starts.Pop();
            if (token.Groups["unbounded"].Success) yield return pattern[start..(token.Index + 1)];
        }
    }
}
