namespace Cavra.Actors.Importers.Inventories;

/// <summary>Whose words a line has.</summary>
internal enum ShellDialect
{
    /// <summary>Those of a shell; a backslash keeps the next character.</summary>
    Shell,

    /// <summary>The same, and # begins a comment everywhere.</summary>
    Ansible,

    /// <summary>
    /// Those of ssh's configuration: # begins a comment behind a blank, and a backslash means itself before a letter, as in CORP\ann.
    /// </summary>
    Ssh,
}

/// <summary>Splits a line into words: blanks, quotes and backslashes.</summary>
internal static class ShellWords
{
    /// <summary>The words without their quotes; null when a quotation mark is not closed.</summary>
    /// <param name="line">The line.</param>
    /// <param name="dialect">Whose words these are.</param>
    public static List<string>? Split(string line, ShellDialect dialect = ShellDialect.Shell)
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
