using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Finds the placeholders in a notebook's commands and fills them in as a person would, by typing the value in their place.</summary>
public static class NotebookPlaceholders
{
    /// <summary>Returns whether text can be the name of a placeholder.</summary>
    public static bool IsValidName(string name) => NameRegex.IsMatch(name) && ShellVariableRules.CanCarry(GetVariableName(name));

    /// <summary>Returns whether a placeholder's name suggests that its value is a secret.</summary>
    public static bool IsSecretName(string name) => name.StartsWith("masked_", StringComparison.Ordinal) || ShellVariableRules.IsSecretName(name);

    /// <summary>Returns the shell variable that delivers a secret value, or the value of a <c>$NAME</c> placeholder.</summary>
    public static string GetVariableName(string name) => name is ['$', .. var variable] ? variable : "input_" + name;

    /// <summary>Returns a placeholder that the shell would parse as two redirections, or null.</summary>
    public static string? FindUnfilled(string command) => FindUnquoted(command, [.. MarkdownPlaceholderParser.FindBracketed(command)]);

    /// <summary>The same for a typed command, in which only a single word counts.</summary>
    internal static string? FindUnquotedWord(string command) => ShebangInterpreter.FromScript(command) is { IsShell: false }
        ? null
        : FindUnquoted(command, [.. MarkdownPlaceholderParser.FindSingleWords(command)]);

    private static string? FindUnquoted(string command, List<MarkdownPlaceholder> found)
    {
        if (found.Count == 0)
            return null;
        var contexts = GetContexts(command, found);
        return found.Find(p => contexts[p.Index] == ShellQuotingContext.Unquoted)?.Text;
    }

    /// <summary>Returns the placeholders in order. Names are lowercase, so that different spellings share one value.</summary>
    internal static List<MarkdownPlaceholder> Find(string command)
    {
        var found = new List<MarkdownPlaceholder>();
        var others = TemplateOrMaskRegex.Matches(command).Where(m => m.Groups["text"].Success).Select(m => CreatePlaceholder(command, m));
        foreach (var placeholder in others.Concat(MarkdownPlaceholderParser.FindAll(command)).OrderBy(p => p.Index))
        {
            if (found is not [.., var last] || last.Index + last.Text.Length <= placeholder.Index)
                found.Add(placeholder with { Name = ChooseName(command, placeholder).ToLowerInvariant() });
        }

        return found;
    }

    /// <summary>Replaces each placeholder for which <paramref name="getText"/> returns text.</summary>
    internal static string Replace(string command, Func<MarkdownPlaceholder, string?> getText)
    {
        var result = new StringBuilder(command.Length);
        var position = 0;
        foreach (var placeholder in Find(command))
        {
            result.Append(command, position, placeholder.Index - position).Append(getText(placeholder) ?? placeholder.Text);
            position = placeholder.Index + placeholder.Text.Length;
        }

        return result.Append(command, position, command.Length - position).ToString();
    }

    /// <summary>Returns the variable whose value starts at an index, as in <c>NAME="&lt;value&gt;"</c>, or an empty string.</summary>
    internal static string FindAssignedVariable(string command, int index)
    {
        var before = command.AsSpan(0, index);
        if ((before is [.., '"' or '\''] ? before[..^1] : before) is not [.. var target, '='])
            return "";
        var start = target.Length;
        while (start > 0 && (char.IsAsciiLetterOrDigit(target[start - 1]) || target[start - 1] == '_'))
            start--;
        return target[start..].ToString();
    }

    /// <summary>Fills in the saved values. A secret becomes a reference to the variable that delivers it.</summary>
    internal static string Fill(string command, IReadOnlyDictionary<string, SavedValue> values)
    {
        if (values.Count == 0)
            return command;
        var contexts = values.Values.Any(v => v.SealedValue is not null) ? GetContexts(command, Find(command)) : null;
        return Replace(command, placeholder => values.GetValueOrDefault(placeholder.Name) switch
        {
            { SealedValue: not null } => QuoteReference($"${{{GetVariableName(placeholder.Name)}}}", contexts![placeholder.Index]),
            { Value: { Length: > 0 } value } => value,
            _ => null,
        });
    }

    /// <summary>A word such as <c>TABLE_NAME</c> is a column in SQL, so only marked placeholders count.</summary>
    internal static bool IsUsableInSql(MarkdownPlaceholder placeholder) => placeholder.Text is ['<', ..] or ['{', '{', ..];

    /// <summary>Fills in the plain values, and escapes their quotes inside a string. SQL is visible to everyone, so secrets are left out.</summary>
    internal static string FillSql(string sql, IReadOnlyDictionary<string, SavedValue> values) => Replace(sql, placeholder =>
    {
        if (!IsUsableInSql(placeholder) || values.GetValueOrDefault(placeholder.Name)?.Value is not { Length: > 0 } value)
            return null;
        var isInString = SqlTokenizer.Tokenize(sql[..placeholder.Index] + " x", SqlEngines.Default.Dialect).Items
            is [.., { Kind: SqlTokenKind.String }];
        return isInString ? value.Replace("'", "''", StringComparison.Ordinal) : value;
    });

    // In `PGPASSWORD=<value>`, only the variable's name shows that the value is a secret.
    private static string ChooseName(string command, MarkdownPlaceholder placeholder) =>
        FindAssignedVariable(command, placeholder.Index) is { Length: > 0 and <= 80 } variable
        && ShellVariableRules.IsSecretName(variable) && !IsSecretName(placeholder.Name) && variable is not ("SECRET" or "secret")
            ? variable
            : placeholder.Name;

    private static string QuoteReference(string reference, ShellQuotingContext context) => context switch
    {
        ShellQuotingContext.Unquoted => $"\"{reference}\"",
        ShellQuotingContext.SingleQuoted => $"'\"{reference}\"'",
        _ => reference,
    };

    // The parser accepts a script only after its placeholders are replaced, so it gets words of the same length.
    private static IReadOnlyDictionary<int, ShellQuotingContext> GetContexts(string command, List<MarkdownPlaceholder> placeholders)
    {
        var script = command.ToCharArray();
        foreach (var placeholder in placeholders)
            Array.Fill(script, 'x', placeholder.Index, placeholder.Text.Length);
        return ShellScriptParser.GetQuotingContexts(new(script), placeholders.Select(p => p.Index), isBash: true);
    }

    private static MarkdownPlaceholder CreatePlaceholder(string command, Match match)
    {
        if (match.Groups["name"].Success)
            return new(string.Concat(match.Groups["name"].Value.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_')), match.Index, match.Value);
        // Masked values look alike, so each is named after the word before it.
        var key = LastWordRegex.Match(command[Math.Max(0, match.Index - 100)..match.Index]).Value;
        return new("masked_" + (key.Length == 0 ? "value" : key), match.Index, match.Value);
    }

    private static BoundedRegex NameRegex => field ??= new(@"\A\$?\w{1,100}\z", RegexOptions.ECMAScript);

    private static BoundedRegex LastWordRegex => field ??= new("[A-Za-z0-9_]{1,40}", RegexOptions.RightToLeft);

    // Matches an alert template such as `{{ $labels.pod }}`, a plain `{{ name }}` that is not a Go template keyword, a masked secret,
    // `</path/to/file>`, `[SERVICE_NAME]` and `[the process ID]`.
    private static BoundedRegex TemplateOrMaskRegex => field ??= new(
        @"^[ \t]*#.*|(?<text>\{\{ ?(\$labels\.|\.Labels\.)?(?!(end|else|break|continue|print|printf|println|if|range|with|json|len|index)\b)(?<name>[A-Za-z][A-Za-z0-9_-]{0,40}( [a-z]{1,15}){0,3}) ?\}\}|(?<=[=:'"" p])\*\*\*(?![* ]*\*| [A-Za-z]+.*\*\*\*)"
            + @"|(?<=[ =])(</(?<name>[\w.-]{1,20}(/[\w.-]{1,20}){1,3})>|\[(?<name>[A-Z]{2,20}([_-][A-Z]{2,20}){1,3}|[a-z]{2,12}( [A-Za-z]{1,10}){1,7})\](?!\S)))",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline);
}
