using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>How the text of an engine's scripts is split, joined and given its parameters.</summary>
public class SqlScriptRules
{
    /// <summary>Returns the server's placeholder for a statement's nth value.</summary>
    public virtual string FormatPlaceholder(int number) => "?";

    /// <summary>Returns whether the server takes a parameter's type from the text around it, so that the plan need not state it.</summary>
    public virtual bool InfersType(InputType type, ReadOnlySpan<char> before, ReadOnlySpan<char> after) => false;

    /// <summary>Returns the text of a <c>connector: sql</c> statement with the types that the worker must know.</summary>
    public virtual string MarkPlaceholders(SqlStatement statement, Func<string, InputType> getType) => statement.Text;

    /// <summary>Rewrites strings so that they end in the same place under every setting of the server.</summary>
    public virtual string NormalizeQuotes(string sql) => sql;

    /// <summary>Returns a script in which the statement's own semicolons do not end it, or null if it needs none.</summary>
    public virtual string? Wrap(string statement) => null;

    /// <summary>Returns the query that implements a backslash command, or null if the command or its pattern is unknown.</summary>
    public virtual string? FindCatalogQuery(string command, string pattern, bool isDetailed) => null;

    /// <summary>Returns further advice on SQL that a server could split differently, with a leading space.</summary>
    public virtual string AdviseOnUnclearEnd(string sql) => "";

    /// <summary>Returns the actual mistake if the statements only seem to control a transaction, or null.</summary>
    public virtual string? FindSplitProgram(IEnumerable<string> statements) => null;

    /// <summary>Returns why the export's options are not supported, or null. The worker itself writes only plain CSV.</summary>
    public virtual string? ValidateExport(SqlExport export) =>
        export.IsPlainCsv ? null : "In this database, an export takes only the options CSV or CSV HEADER.";

    /// <summary>Returns why the import's options are not supported, or null.</summary>
    public virtual string? ValidateImport(ImportFormat format) => "This database cannot import files.";

    /// <summary>Returns a valid statement with the import's table, columns and kind of effect.</summary>
    public virtual string FormatImportAsInsert(SqlImport import) =>
        $"INSERT INTO {import.Target} SELECT {string.Join(", ", import.Columns.DefaultIfEmpty("*"))} FROM {import.Table} WHERE 1 = 0";

    /// <summary>Returns why a dry run of <c>connector: sql</c> could not roll the statement back, or null.</summary>
    public virtual string? ValidateDryRun(string statement) => $"This database does not support {SqlStepRequest.DryRunOption}.";

    /// <param name="source">The text that the tokens' ranges refer to.</param>
    internal virtual SqlTokenizeResult Tokenize(string sql, SqlDialect dialect, out string source)
    {
        source = sql;
        return SqlTokenizer.Tokenize(sql, dialect);
    }
}
