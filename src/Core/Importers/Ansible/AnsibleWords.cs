using System.Text.RegularExpressions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Splits and quotes the words of a command line that may contain templates such as <c>{{ x }}</c>.</summary>
internal static partial class AnsibleWords
{
    /// <summary>Splits text into words as a shell would and removes the quotes. Returns null if a quote is not closed.</summary>
    internal static string[]? Split(string text)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var (isOpen, quote) = (false, '\0');
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (Template().Match(text, i) is { Success: true } template)
            {
                word.Append(template.Value);
                i += template.Length - 1;
                isOpen = true;
            }
            else if (quote != '\0' && c == quote)
            {
                quote = '\0';
            }
            else if (quote == '\0' && c is '\'' or '"' && quote == '\0')
            {
                (isOpen, quote) = (true, c);
            }
            else if (c == '\\' && quote != '\'' && i + 1 < text.Length)
            {
                word.Append(text[++i]);
                isOpen = true;
            }
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                if (isOpen) words.Add(word.ToString());
                word.Clear();
                isOpen = false;
            }
            else
            {
                word.Append(c);
                isOpen = true;
            }
        }

        if (isOpen) words.Add(word.ToString());
        return quote == '\0' ? [.. words] : null;
    }

    /// <summary>Quotes text as a single shell word, leaving its templates intact.</summary>
    internal static string Quote(string text)
    {
        if (Plain().IsMatch(text)) return text;
        var quoted = new StringBuilder("'");
        for (var i = 0; i < text.Length; i++)
        {
            if (Template().Match(text, i) is { Success: true } template)
            {
                quoted.Append(template.Value);
                i += template.Length - 1;
            }
            else
            {
                quoted.Append(ShellQuoting.EscapeSingleQuotes(text[i].ToString()));
            }
        }

        return quoted.Append('\'').ToString();
    }

    [GeneratedRegex(@"\G(\{\{.*?\}\}|\{%.*?%\})", RegexOptions.ExplicitCapture | RegexOptions.Singleline, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Template();

    [GeneratedRegex(@"\A([A-Za-z0-9_@%+=:,./-]|\{\{[^{}]*\}\})+\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Plain();
}
