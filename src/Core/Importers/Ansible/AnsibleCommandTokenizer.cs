using System.Text.RegularExpressions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Splits and quotes the words of a command line that may contain templates such as <c>{{ x }}</c>.</summary>
internal static class AnsibleCommandTokenizer
{
    /// <summary>Splits text into words as a shell would and removes the quotes. Returns null if a quote is not closed.</summary>
    internal static string[]? Tokenize(string text)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var (isInWord, quote) = (false, '\0');
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (TemplateRegex.Match(text, i) is { Success: true } template)
            {
                word.Append(template.Value);
                i += template.Length - 1;
                isInWord = true;
            }
            else if (quote != '\0' && c == quote)
            {
                quote = '\0';
            }
            else if (quote == '\0' && c is '\'' or '"' && quote == '\0')
            {
                (isInWord, quote) = (true, c);
            }
            else if (c == '\\' && quote != '\'' && i + 1 < text.Length)
            {
                word.Append(text[++i]);
                isInWord = true;
            }
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                if (isInWord) words.Add(word.ToString());
                word.Clear();
                isInWord = false;
            }
            else
            {
                word.Append(c);
                isInWord = true;
            }
        }

        if (isInWord) words.Add(word.ToString());
        return quote == '\0' ? [.. words] : null;
    }

    /// <summary>Quotes text as a single shell word, leaving its templates intact.</summary>
    internal static string QuoteWord(string text)
    {
        if (SafeWordRegex.IsMatch(text)) return text;
        var quoted = new StringBuilder("'");
        for (var i = 0; i < text.Length; i++)
        {
            if (TemplateRegex.Match(text, i) is { Success: true } template)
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

    private static BoundedRegex TemplateRegex => field ??= new(
        @"\G(\{\{.*?\}\}|\{%.*?%\})", RegexOptions.ExplicitCapture | RegexOptions.Singleline, limitMs: 30_000);

    private static BoundedRegex SafeWordRegex => field ??= new(
        @"\A([A-Za-z0-9_@%+=:,./-]|\{\{[^{}]*\}\})+\z", RegexOptions.ExplicitCapture, limitMs: 30_000);
}
