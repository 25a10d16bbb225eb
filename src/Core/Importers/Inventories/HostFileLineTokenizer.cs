namespace Cavra.Actors.Importers.Inventories;

/// <summary>The quoting and comment rules used to split a line into words.</summary>
internal enum ShellDialect
{
    /// <summary>Shell rules: a backslash escapes the next character.</summary>
    Shell,

    /// <summary>Shell rules, and an unquoted <c>#</c> starts a comment anywhere in the line.</summary>
    Ansible,

    /// <summary>
    /// ssh config rules: <c>#</c> starts a comment only at the start of a word, and a backslash before a letter is literal, as in
    /// <c>CORP\ann</c>.
    /// </summary>
    Ssh,
}

/// <summary>Splits a line into words at whitespace, honoring quotes and backslash escapes.</summary>
internal static class HostFileLineTokenizer
{
    /// <summary>Returns the words of a line with quotes removed, or null if a quote is not closed.</summary>
    public static List<string>? Tokenize(string line, ShellDialect dialect = ShellDialect.Shell)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var (quote, inWord) = ('\0', false);
        for (var i = 0; i < line.Length; i++)
        {
            var c = line[i];
            if (quote != '\0')
            {
                if (c == quote) quote = '\0';
                else word.Append(c == '\\' && quote == '"' && i + 1 < line.Length && line[i + 1] is '"' or '\\' ? line[++i] : c);
            }
            else if (c is '"' or '\'') (quote, inWord) = (c, true);
            else if (char.IsWhiteSpace(c))
            {
                if (inWord) words.Add(word.ToString());
                word.Clear();
                inWord = false;
            }
            else if (c == '#' && (dialect == ShellDialect.Ansible || (dialect == ShellDialect.Ssh && !inWord))) break;
            else
            {
                var isEscape = c == '\\' && i + 1 < line.Length && (dialect != ShellDialect.Ssh || line[i + 1] is '\\' or '"' or '\'' or ' ');
                word.Append(isEscape ? line[++i] : c);
                inWord = true;
            }
        }

        if (inWord) words.Add(word.ToString());
        return quote == '\0' ? words : null;
    }
}
