using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>Recognizes the temporary table into which a script imports a file before it changes other tables.</summary>
public static class PostgresStagingTable
{
    /// <summary>These can call functions, or involve other tables.</summary>
    private static readonly string[] ActiveWords = ["default", "check", "generated", "exclude", "references", "inherits", "partition", "as"];

    /// <summary>Returns whether the statement creates a temporary table that has only plain columns.</summary>
    public static bool IsCreatedBy(string statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement, SqlDialect.Postgres);
        if (tokens.Items is not [{ Text: "create" }, ..])
            return false;
        SqlToken[] items = [.. tokens.Items];
        if (items is [.. var definition, { Text: "on" }, { Text: "commit" }, { Text: "drop" }])
            items = definition;
        if (items is not [{ Text: "create" }, { Text: "temp" or "temporary" }, { Text: "table" }, { IsName: true }, { Text: "(" }, .., { Text: ")" }])
            return false;
        return tokens.IsStrict && !items.Any(token => token.IsString || ActiveWords.Any(token.Matches));
    }
}
