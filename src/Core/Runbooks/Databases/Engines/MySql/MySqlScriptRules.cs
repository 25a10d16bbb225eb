using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

internal sealed class MySqlScriptRules : SqlScriptRules
{
    /// <summary>The server would read the text <c>true</c> as false. Lists must already be expanded to one template per item.</summary>
    public override string MarkPlaceholders(SqlStatement statement, Func<string, InputType> getType) =>
        SqlParameterTypes.MarkPlaceholders(statement, MySqlEngine.Instance, getType);

    public override string NormalizeQuotes(string sql) => MySqlQuotes.Rewrite(sql);

    public override string? Wrap(string statement) =>
        statement.Contains(';', StringComparison.Ordinal) && MySqlDelimiters.IsProgram(statement) ? MySqlDelimiters.Wrap(statement) : null;

    public override string? FindCatalogQuery(string command, string pattern, bool isDetailed) =>
        SqlNamePattern.Parse(pattern.Replace('`', '"'), lowercasesNames: false) is { } parsed
            ? MySqlCatalogQueries.Find(command, parsed, isDetailed)
            : null;

    public override string AdviseOnUnclearEnd(string sql) =>
        sql.Contains("/*!", StringComparison.Ordinal) ? " Remove the /*! comments, which the server may execute." : "";

    public override string? FindSplitProgram(IEnumerable<string> statements) =>
        statements.Any(statement => MySqlDelimiters.IsProgram(statement) && !statement.Contains(';'))
            ? "A semicolon ends the definition too early. Put it between the lines `DELIMITER //` and `DELIMITER ;`, and end it with //."
            : null;

    /// <summary>The worker reads the values itself, and inserts them.</summary>
    public override string? ValidateImport(ImportFormat format) =>
        format is { IsCsv: true, HasServerOptions: false, EncodingName: "utf8" or "latin1" or "win1252" }
            ? null
            : "In this database, an import needs the option CSV. It can have HEADER, DELIMITER, QUOTE, ESCAPE, NULL, "
                + "and the ENCODING UTF8, LATIN1 or WIN1252.";

    /// <summary>The server commits implicitly on most statements other than reads and changes to rows.</summary>
    public override string? ValidateDryRun(string statement) => RowStatementRegex.IsMatch(statement)
        ? null
        : $"On MySQL and MariaDB, {SqlStepRequest.DryRunOption} supports only single statements that read or change rows. Other statements cannot be rolled back.";

    internal override SqlTokenizeResult Tokenize(string sql, SqlDialect dialect, out string source)
    {
        var script = new MySqlDelimiters(sql);
        source = script.Text;
        return script.Tokenize();
    }

    private static BoundedRegex RowStatementRegex => field ??= new(
        @"\A\s*(SELECT|INSERT|UPDATE|DELETE|REPLACE|WITH|SHOW|EXPLAIN|TABLE|VALUES)\b[^;]*;?\s*\z",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);
}
