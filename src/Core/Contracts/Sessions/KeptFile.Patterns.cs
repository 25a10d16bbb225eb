using System.Text.RegularExpressions;

namespace Cavra.Actors.Sessions;

// The patterns of keep match as in bash with globstar, except that brackets and braces are ordinary characters.
public sealed partial record KeptFile
{
    /// <summary>Capability of a worker that understands <c>**</c> and quotes names for a host's shell.</summary>
    public const string PatternCapability = "kept-file-patterns";

    /// <summary>As a whole part of a pattern: any number of folders.</summary>
    public const string AnyDepth = "**";

    // No part is . or .., and none has a character that suggests shell syntax.
    private const string Part = @"\.?[^./\\\x24`;|<>""][^/\\\x24`;|<>""]*";

    /// <summary>What a runbook may write: a relative path, with <c>*</c>, <c>?</c> and <c>**</c> as wildcards.</summary>
    public const string PatternShape = "^" + Part + "(/" + Part + ")*$";

    /// <summary>Whether a name in a runbook stands for any number of files.</summary>
    public static bool IsPattern(string name) => name.AsSpan().ContainsAny('*', '?');

    /// <summary>Whether a pattern has only the characters that hosts and workers before format level 7 accept.</summary>
    public static bool HasPlainCharacters(string pattern) => PlainCharacters().IsMatch(pattern);

    /// <summary>Whether a pattern needs <see cref="PatternCapability"/>.</summary>
    public static bool IsExtended(string pattern) => !HasPlainCharacters(pattern) || pattern.Split('/').Contains(AnyDepth);

    /// <summary>Splits a pattern into its parts. A final <c>**</c> means every file below.</summary>
    public static string[] SplitPattern(string pattern) => pattern.Split('/') is var parts && parts[^1] == AnyDepth ? [.. parts, "*"] : parts;

    /// <summary>Whether a pattern matches a file's path. Wildcards do not match a leading dot.</summary>
    public static bool Fits(string pattern, string name)
    {
        var names = name.Split('/');
        // Indexed by the number of names that the parts so far can match.
        var reached = new bool[names.Length + 1];
        reached[0] = true;
        foreach (var part in SplitPattern(pattern))
        {
            var next = part == AnyDepth ? reached : new bool[reached.Length];
            for (var i = 0; i < names.Length; i++)
                next[i + 1] |= reached[i] && FitsPart(part, names[i]);
            reached = next;
        }

        return reached[^1];
    }

    /// <summary>Whether one part of a pattern matches the name of one file or folder.</summary>
    public static bool FitsPart(string part, string name)
    {
        if (!IsPattern(part)) return part == name;
        if (name.StartsWith('.') && !part.StartsWith('.')) return false;
        // Its ? is one UTF-16 unit, so a surrogate pair is reduced to one.
        return System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(JoinSurrogates(part), JoinSurrogates(name), ignoreCase: false);
    }

    private static string JoinSurrogates(string text) => string.Concat(text.Where(c => !char.IsHighSurrogate(c)));

    [GeneratedRegex(@"^[\w.+@=*?/-]*\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex PlainCharacters();
}
