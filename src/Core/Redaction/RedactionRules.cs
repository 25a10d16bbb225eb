using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>
/// The rules that detect secrets other than registered values: keywords, well-known token formats, private keys and custom patterns.
/// </summary>
public sealed class RedactionRules
{
    /// <summary>The maximum number of custom patterns.</summary>
    public const int MaxPatterns = 200;

    private const int MaxIdLength = 64;

    internal RedactionRules(ImmutableArray<RedactionRule> rules) => Table = new RuleAnchorAutomaton(rules);

    /// <summary>The built-in rules, without any custom patterns.</summary>
    public static RedactionRules BuiltIn { get; } = new(BuiltInRedactionRules.All);

    internal RuleAnchorAutomaton Table { get; }

    /// <summary>Returns a copy with the rules that have the given IDs removed and other rules added.</summary>
    internal RedactionRules ReplaceRules(IEnumerable<RedactionRule> addedRules, IReadOnlyCollection<string> removedIds) =>
        new([.. Table.Rules.Where(r => !removedIds.Contains(r.Id)), .. addedRules]);

    /// <summary>
    /// Parses custom patterns and combines them with the built-in rules. Each line has the form <c>id: pattern</c>, in the syntax described
    /// in docs/reference/redaction.md. Blank lines and lines that start with <c>#</c> are ignored.
    /// </summary>
    /// <exception cref="RedactionRulesException">One or more lines are invalid. The exception lists each of them.</exception>
    public static RedactionRules Parse(string text)
    {
        var rules = ImmutableArray.CreateBuilder<RedactionRule>();
        var problems = ImmutableArray.CreateBuilder<string>();
        var lineNumber = 0;
        foreach (var line in text.Split('\n').Select(l => l.Trim()))
        {
            lineNumber++;
            if (line.Length == 0 || line[0] == '#')
                continue;
            try
            {
                rules.Add(ParseRuleLine(line));
            }
            catch (RedactionPatternException error)
            {
                problems.Add($"line {lineNumber}: {error.Message}");
            }
        }

        if (rules.Count > MaxPatterns)
            problems.Add($"more than {MaxPatterns} patterns");
        return problems.Count == 0
            ? new RedactionRules([.. BuiltInRedactionRules.All, .. rules])
            : throw new RedactionRulesException(problems.ToImmutable());
    }

    /// <summary>Loads custom patterns from a file in the format accepted by <see cref="Parse"/>.</summary>
    /// <exception cref="RedactionRulesException">The file cannot be read or has invalid lines.</exception>
    public static RedactionRules Load(string path)
    {
        try
        {
            return Parse(File.ReadAllText(path, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true)));
        }
        catch (DecoderFallbackException)
        {
            throw new RedactionRulesException([$"{path} is not UTF-8. Save it as UTF-8."]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new RedactionRulesException([error.Message]);
        }
    }

    private static RedactionRule ParseRuleLine(string line)
    {
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        var id = colon < 0 ? "" : line[..colon].TrimEnd();
        if (id.Length is 0 or > MaxIdLength || !id.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.'))
            throw new RedactionPatternException($"expected 'id: pattern', where the ID has 1 to {MaxIdLength} letters, digits, '_', '-' or '.'");
        return RedactionPatternParser.Parse(id, line[(colon + 1)..].TrimStart());
    }
}

/// <summary>Thrown when the custom redaction patterns are invalid.</summary>
public sealed class RedactionRulesException(ImmutableArray<string> problems) : Exception("redaction patterns: " + string.Join("; ", problems))
{
    /// <summary>The error messages, one per invalid line.</summary>
    public ImmutableArray<string> Problems { get; } = problems;
}
