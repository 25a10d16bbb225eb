using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>What is masked beside registered values: keywords, shapes of well-known tokens, private keys, and patterns of the installation.</summary>
public sealed class RedactionRules
{
    /// <summary>Most patterns of an installation.</summary>
    public const int MostPatterns = 200;

    private const int MaxId = 64;

    private RedactionRules(ImmutableArray<RedactionRule> rules) => Table = new RuleTable(rules);

    /// <summary>The built-in rules alone.</summary>
    public static RedactionRules BuiltIn { get; } = new(BuiltInRules.All);

    internal RuleTable Table { get; }

    /// <summary>These, but for the ones with such ids, and others.</summary>
    internal RedactionRules With(IEnumerable<RedactionRule> others, IReadOnlyCollection<string> without) =>
        new([.. Table.Rules.Where(r => !without.Contains(r.Id)), .. others]);

    /// <summary>
    /// The built-in rules and those of a text: a line each, <c>id: pattern</c>, in the language of docs/reference/redaction.md; empty lines and lines
    /// that begin with <c>#</c> do not count.
    /// </summary>
    /// <exception cref="RedactionRulesException">Lines are wrong; it names each of them.</exception>
    public static RedactionRules Parse(string text)
    {
        var rules = ImmutableArray.CreateBuilder<RedactionRule>();
        var problems = ImmutableArray.CreateBuilder<string>();
        var number = 0;
        foreach (var line in text.Split('\n').Select(l => l.Trim()))
        {
            number++;
            if (line.Length == 0 || line[0] == '#')
                continue;
            try
            {
                rules.Add(Line(line));
            }
            catch (PatternException error)
            {
                problems.Add($"line {number}: {error.Message}");
            }
        }

        if (rules.Count > MostPatterns)
            problems.Add($"more than {MostPatterns} patterns");
        return problems.Count == 0 ? new RedactionRules([.. BuiltInRules.All, .. rules]) : throw new RedactionRulesException(problems.ToImmutable());
    }

    /// <summary>As <see cref="Parse"/>, of a file.</summary>
    /// <exception cref="RedactionRulesException">It cannot be read, or lines are wrong.</exception>
    public static RedactionRules Load(string path)
    {
        try
        {
            return Parse(File.ReadAllText(path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new RedactionRulesException([error.Message]);
        }
    }

    private static RedactionRule Line(string line)
    {
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        var id = colon < 0 ? "" : line[..colon].TrimEnd();
        if (id.Length is 0 or > MaxId || !id.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.'))
            throw new PatternException($"expected 'id: pattern', where the ID has 1 to {MaxId} letters, digits, '_', '-' or '.'");
        return PatternReader.Read(id, line[(colon + 1)..].TrimStart());
    }
}

/// <summary>Patterns of an installation cannot be used.</summary>
/// <param name="problems">One a line.</param>
public sealed class RedactionRulesException(ImmutableArray<string> problems) : Exception("redaction patterns: " + string.Join("; ", problems))
{
    /// <summary>One a line.</summary>
    public ImmutableArray<string> Problems { get; } = problems;
}
