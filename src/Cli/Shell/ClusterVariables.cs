using System.Buffers;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The variables of a cluster's prompt. They stay on the requester's machine, and each line is sent with the values that it uses.</summary>
/// <param name="getInherited">Returns a variable of the requester's own environment.</param>
internal sealed class ClusterVariables(Func<string, string?> getInherited)
{
    private static readonly SearchValues<char> SplitOrMatched = SearchValues.Create(" \t\n*?[");

    internal Dictionary<string, string> Values { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the name and the unexpanded value if the text is one assignment.</summary>
    internal static (string Name, string Value)? ParseAssignment(string text)
    {
        if (AssignmentRegex.Match(text) is not { Success: true } match)
            return null;
        var value = match.Groups["value"].Value;
        var isOneWord = value.Length == 0
            || new TypedLine("x " + value).Calls.Any(call => call.Words is [{ Start: 0 }, { Start: 2 } word] && word.End == value.Length + 2);
        return isOneWord ? (match.Groups["name"].Value, value) : null;
    }

    /// <summary>Replaces each word whose value is certain, and assigns the variables that the line still uses before it.</summary>
    internal string Substitute(string text)
    {
        var line = new TypedLine(text);
        bool IsOwn(string name) => line.Assigns(name) || LoopRegex.Matches(text).Any(loop => loop.Value.Split(' ').Contains(name));
        var edits = new TextEdits(text);

        // Positions inside backquotes can be shifted by escapes.
        foreach (var word in line.Words.Where(_ => !text.Contains('`', StringComparison.Ordinal)))
        {
            var source = text[word.Start..word.End];
            if ((!word.IsLiteral || source[0] == '~') && Expand(source, isSplit: true, IsOwn) is { } value)
                edits.Replace(word, ShellQuoting.Quote(value));
        }

        text = edits.Apply();
        var prefix = new StringBuilder();
        foreach (var name in PromptScript.ListExpandedNames(text).Except(["PATH", "HOME", "PWD"], StringComparer.Ordinal))
        {
            if ((IsOwn(name) ? Values.GetValueOrDefault(name) : Find(name)) is { } value)
                prefix.Append(name).Append('=').Append(ShellQuoting.Quote(value)).Append('\n');
            else if (!IsOwn(name) && name != "RANDOM" && !text.Contains($"{{{name}:", StringComparison.Ordinal))
                throw CliFailureException.WithCode(ApiError.StateNotKept, $"${name} is not set. Set it first, as in {name}=VALUE.");
        }

        return prefix + text;
    }

    /// <summary>Returns the value of a word that has only quotes and plain variables, and otherwise null.</summary>
    /// <param name="isSplit">Whether the shell splits an unquoted value, as it does outside an assignment.</param>
    internal string? Expand(string source, bool isSplit, Func<string, bool>? isUnknown = null)
    {
        var result = new StringBuilder();
        var isQuoted = false;
        for (var index = 0; index < source.Length; index++)
        {
            var rest = source.AsSpan(index);
            if (rest is ['~'] or ['~', '/', ..] && index == 0)
            {
                result.Append(getInherited("HOME"));
            }
            else if (rest[0] == '$')
            {
                var match = VariableRegex.Match(source, index);
                var value = match.Success && isUnknown?.Invoke(match.Groups["name"].Value) != true ? Find(match.Groups["name"].Value) : null;
                if (value is null || (isSplit && !isQuoted && (value.Length == 0 || value.AsSpan().ContainsAny(SplitOrMatched))))
                    return null;
                result.Append(value);
                index += match.Length - 1;
            }
            else if (rest[0] == '\'' && !isQuoted)
            {
                var length = rest[1..].IndexOf('\'');
                result.Append(rest.Slice(1, length));
                index += length + 1;
            }
            else if (rest is ['\\', not '\n' and var escaped, ..] && (!isQuoted || escaped is '"' or '\\' or '$' or '`'))
            {
                result.Append(source[++index]);
            }
            else if (rest[0] == '"')
            {
                isQuoted = !isQuoted;
            }
            else if (rest is ['`', ..] or ['\\', '\n', ..] || (!isQuoted && rest[0] is '*' or '?' or '[' or '{' or '(' or '~'))
            {
                return null;
            }
            else
            {
                result.Append(rest[0]);
            }
        }

        return result.ToString();
    }

    private string? Find(string name) => Values.GetValueOrDefault(name) ?? getInherited(name);

    private static BoundedRegex AssignmentRegex => field ??= new(
        @"\A(export +)?(?<name>[A-Za-z_][A-Za-z0-9_]*)=(?<value>.*)\z", RegexOptions.ExplicitCapture | RegexOptions.Singleline);

    private static BoundedRegex VariableRegex => field ??= new(
        @"\G\$((?<name>[A-Za-z_][A-Za-z0-9_]*)|\{(?<name>[A-Za-z_][A-Za-z0-9_]*)\})", RegexOptions.ExplicitCapture);

    private static BoundedRegex LoopRegex => field ??= new(@"\bfor +\w+|\bread( +-?\w+)+", RegexOptions.ExplicitCapture);
}
