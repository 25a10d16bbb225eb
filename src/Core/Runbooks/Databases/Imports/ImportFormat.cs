using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases.Imports;

/// <summary>The options of an import, in either syntax of PostgreSQL's <c>COPY</c>.</summary>
public sealed class ImportFormat
{
    private static readonly string[] TrueWords = ["true", "on", "1", "match"];
    private static readonly string[] FalseWords = ["false", "off", "0"];

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly Queue<SqlToken> _rest;

    private ImportFormat(List<SqlToken> tokens)
    {
        _rest = new(tokens);
        Sql = string.Join(' ', tokens.Select(FormatToken));
    }

    /// <summary>The options, written so that their strings end in the same place under every setting of the server.</summary>
    public string Sql { get; }

    public bool IsCsv => _values.GetValueOrDefault("format") == "csv";

    public bool HasHeader => TrueWords.Contains(_values.GetValueOrDefault("header"));

    public char Delimiter => GetCharacter("delimiter", IsCsv ? ',' : '\t');

    public char Quote => GetCharacter("quote", '"');

    public char Escape => GetCharacter("escape", Quote);

    /// <summary>The unquoted text that means NULL in CSV.</summary>
    public string NullText => _values.GetValueOrDefault("null", "");

    /// <summary>The name of the file's encoding in lowercase, without punctuation.</summary>
    public string EncodingName => string.Concat(_values.GetValueOrDefault("encoding", "utf8").Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    /// <summary>Whether an option needs the server's own <c>COPY</c>, as <c>FORCE_NULL</c> does.</summary>
    public bool HasServerOptions { get; private set; }

    /// <summary>Returns null if an option is unknown or invalid.</summary>
    public static ImportFormat? Parse(string text)
    {
        var tokens = SqlTokenizer.Tokenize(text, SqlEngines.Default.Dialect);
        try
        {
            var format = new ImportFormat([.. tokens.Items.Select((token, index) => Unescape(token, text[tokens.Ranges[index]]))]);
            return format.TryReadOptions() ? format : null;
        }
        catch (RegexParseException)
        {
            return null;
        }
    }

    private static SqlToken Unescape(SqlToken token, string source) =>
        token.IsString && source[0] is 'e' or 'E' ? token with { Text = Regex.Unescape(token.Text) } : token;

    private static string FormatToken(SqlToken token) => token switch
    {
        { IsString: true } => $"E'{token.Text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'",
        { Kind: SqlTokenKind.QuotedName } => $"\"{token.Text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"",
        _ => token.Text,
    };

    private char GetCharacter(string name, char fallback) => _values.TryGetValue(name, out var text) ? text[0] : fallback;

    private bool TryReadOptions()
    {
        while (_rest.TryDequeue(out var token))
        {
            if (token.Kind is not (SqlTokenKind.Word or SqlTokenKind.Symbol) || !TryReadOption(token.Text))
                return false;
        }

        return true;
    }

    private bool TryReadOption(string name)
    {
        HasServerOptions |= name is "force" or "force_null" or "force_not_null" or "freeze" or "default" or "on_error";
        return name switch
        {
            "with" or "(" or ")" or "," => true,
            "csv" => _values.TryAdd("format", name),
            "format" => TakeValue()?.ToLowerInvariant() is ("csv" or "text") and var format && _values.TryAdd(name, format),
            "header" or "freeze" => _values.TryAdd(name, TakeSwitch()),
            "delimiter" or "quote" or "escape" => TakeValue() is [< (char)128] character && _values.TryAdd(name, character),
            "null" or "encoding" or "default" or "on_error" or "log_verbosity" or "reject_limit" =>
                TakeValue() is { } value && _values.TryAdd(name, value),
            "force" or "force_null" or "force_not_null" => TrySkipColumns(),
            _ => false,
        };
    }

    private string? TakeValue()
    {
        TrySkip("as");
        return _rest.TryDequeue(out var token) && token.Kind is not (SqlTokenKind.Symbol or SqlTokenKind.ClientCommand) ? token.Text : null;
    }

    private string TakeSwitch()
    {
        if (!_rest.TryPeek(out var token) || !TrueWords.Concat(FalseWords).Contains(token.Text, StringComparer.OrdinalIgnoreCase))
            return "true";
        HasServerOptions |= token.Text.Equals("match", StringComparison.OrdinalIgnoreCase);
        return _rest.Dequeue().Text.ToLowerInvariant();
    }

    private bool TrySkipColumns()
    {
        TrySkip("not");
        TrySkip("null");
        if (TrySkip("*"))
            return true;

        var hasParentheses = TrySkip("(");
        do
        {
            if (!_rest.TryDequeue(out var column) || !column.IsName)
                return false;
        }
        while (TrySkip(","));
        return !hasParentheses || TrySkip(")");
    }

    private bool TrySkip(string text) => _rest.TryPeek(out var token) && token.Matches(text) && _rest.TryDequeue(out _);
}
