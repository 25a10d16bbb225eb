using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>Performs bash's common history expansions, and refuses the others.</summary>
internal static class HistoryExpander
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.Singleline;

    /// <param name="isTyped">False for piped input, in which double quotes protect an exclamation mark, as in a script.</param>
    internal static string Expand(string text, string? previous, bool isTyped)
    {
        if (text is ['^', ..])
            throw Refuse(text);

        // Only a plain word is sure to be the last argument that bash passed. The server refuses any other $_ of an earlier line.
        if (PlainCommandParser.Parse(previous ?? "") is [_, .., var last] && ShellQuoting.Quote(last) == last)
            text = LastArgumentRegex.Replace(text, _ => last);
        return TokenRegex.Replace(text, token => token.Value switch
        {
            ['!', ..] => Resolve(token.Value, previous),
            ['"', ..] when isTyped =>
                QuotedTokenRegex.Replace(token.Value, inner => inner.Value is ['!', ..] ? Resolve(inner.Value, previous) : inner.Value),
            var other => other,
        });
    }

    private static string Resolve(string reference, string? previous)
    {
        if (reference is not ("!!" or "!$" or "!*" or "!^"))
            throw Refuse(reference);
        if (previous is null)
            throw new CliFailureException("there is no previous command.", ExitCodes.Usage);
        if (reference == "!!")
            return previous;
        var line = new TypedLine(previous);
        var words = line.Words.OrderBy(word => word.Start).ToList();
        if (words is not [{ Start: 0 }, var first, ..] || words[^1].End != previous.Length || (reference != "!$" && line.Calls.Count > 1))
            throw Refuse(reference);
        return reference switch
        {
            "!$" => previous[words[^1].Start..],
            "!^" => previous[first.Start..first.End],
            _ => previous[words[0].End..].TrimStart(),
        };
    }

    private static CliFailureException Refuse(string reference) => CliFailureException.WithCode(
        ApiError.StateNotKept, $"bash would replace {reference} from its history. Recall the line with Up or Ctrl-R, or put the text in single quotes.");

    private static BoundedRegex LastArgumentRegex => field ??= new(@"(?<=\A[^;&|'\\\n]*)\$_\b", Options, limitMs: 5000);

    private static BoundedRegex TokenRegex => field ??= new(
        """'[^']*'|"(\\.|[^"\\])*"|\\.|\s#[^\n]*|(?<=<<[^\n]*)\n.*|(\$\{?|\[)!|![!$*^]:?|![^\s=(;&|)"']+""", Options, limitMs: 5000);

    private static BoundedRegex QuotedTokenRegex => field ??= new(
        """\\.|\$\([^)]*\)|(\$\{?|\[)!|![!$*^]:?|![^\s=(;&|)<>"]+""", Options, limitMs: 5000);
}
