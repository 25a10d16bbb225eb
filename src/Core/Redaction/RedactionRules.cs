using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>
/// The rules that detect secrets other than registered values: keywords, well-known token formats, private keys and custom patterns.
/// </summary>
public sealed class RedactionRules
{
    /// <summary>The maximum number of custom patterns.</summary>
    public const int MostPatterns = 200;

    private const int MaxId = 64;

    private RedactionRules(ImmutableArray<RedactionRule> rules) => Table = new RuleTable(rules);

    /// <summary>The built-in rules, without any custom patterns.</summary>
    public static RedactionRules BuiltIn { get; } = new(BuiltInRules.All);

    internal RuleTable Table { get; }

    /// <summary>Returns a copy with the rules that have the given IDs removed and other rules added.</summary>
    internal RedactionRules With(IEnumerable<RedactionRule> others, IReadOnlyCollection<string> without) =>
        new([.. Table.Rules.Where(r => !without.Contains(r.Id)), .. others]);

    /// <summary>
    /// Parses custom patterns and combines them with the built-in rules. Each line has the form <c>id: pattern</c>, in the syntax described
    /// in docs/reference/redaction.md. Blank lines and lines that start with <c>#</c> are ignored.
    /// </summary>
    /// <exception cref="RedactionRulesException">One or more lines are invalid. The exception lists each of them.</exception>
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

    /// <summary>Loads custom patterns from a file in the format accepted by <see cref="Parse"/>.</summary>
    /// <exception cref="RedactionRulesException">The file cannot be read or has invalid lines.</exception>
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

/// <summary>Thrown when the custom redaction patterns are invalid.</summary>
public sealed class RedactionRulesException(ImmutableArray<string> problems) : Exception("redaction patterns: " + string.Join("; ", problems))
{
    /// <summary>The error messages, one per invalid line.</summary>
    public ImmutableArray<string> Problems { get; } = problems;
}
