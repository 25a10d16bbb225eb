using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

internal sealed partial class PostgresScriptRules : SqlScriptRules
{
    public override string FormatPlaceholder(int number) => "$" + number.ToString(CultureInfo.InvariantCulture);

    /// <summary>The server takes the type from the column in <c>id = $1</c>.</summary>
    public override bool InfersType(InputType type, ReadOnlySpan<char> before, ReadOnlySpan<char> after) =>
        type != InputType.Number && ComparisonRegex.IsMatch(before) && OperandEndRegex().IsMatch(after);

    public override string? FindCatalogQuery(string command, string pattern, bool isDetailed) =>
        SqlNamePattern.Parse(pattern, lowercasesNames: true) is { } parsed ? PostgresCatalogQueries.Find(command, parsed, isDetailed) : null;

    public override string? ValidateExport(SqlExport export) => null;

    public override string? ValidateImport(ImportFormat format) => null;

    /// <summary>Only <c>DEFAULT</c> is valid for every column, including an identity.</summary>
    public override string FormatImportAsInsert(SqlImport import) =>
        $"INSERT INTO {import.Target} VALUES ({string.Join(", ", Enumerable.Repeat("DEFAULT", Math.Max(1, import.Columns.Length)))})";

    public override string? ValidateDryRun(string statement) => FindTransactionEndKeyword(statement) is { } keyword
        ? $"{keyword} would end the transaction that {SqlStepRequest.DryRunOption} needs to roll back. Remove the statement."
        : null;

    private static string? FindTransactionEndKeyword(string statement)
    {
        var match = TransactionEndRegex.Match(statement) is { Success: true } plain
            ? plain
            : EndStatementRegex.Match(StripDollarQuotedText(statement));
        return match.Success ? match.Groups["word"].Value.ToUpperInvariant() : null;
    }

    /// <summary>Removes dollar-quoted text, such as function and block bodies, where <c>END</c> does not end the transaction.</summary>
    private static string StripDollarQuotedText(string statement)
    {
        var (text, from, openTag) = (new StringBuilder(), 0, (string?)null);
        foreach (Match quote in DollarQuoteRegex.Matches(statement))
        {
            if (openTag is null)
                text.Append(statement, from, quote.Index - from);
            else if (quote.Value != openTag)
                continue;
            openTag = openTag is null ? quote.Value : null;
            from = quote.Index + quote.Length;
        }

        return (openTag is null ? text.Append(statement, from, statement.Length - from) : text).ToString();
    }

    // Matches a keyword that ends a transaction, including one that follows a comment.
    private static BoundedRegex TransactionEndRegex => field ??= new(
        @"(^|;|\*/|\n)\s*(?<word>COMMIT|ROLLBACK|ABORT|PREPARE\s+TRANSACTION)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // Matches `END` only at the start of a statement, because at the start of a line it usually closes a `CASE`. The client later checks
    // with the server that the transaction is still open.
    private static BoundedRegex EndStatementRegex => field ??= new(@"(^|;)\s*(?<word>END)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    private static BoundedRegex DollarQuoteRegex => field ??= new(@"\$([A-Za-z_][A-Za-z0-9_]*)?\$", RegexOptions.ExplicitCapture);

    private static BoundedRegex ComparisonRegex => field ??= new(
        """[\w"]\s*([<>!]?=|<>?|>)\s*\z""", RegexOptions.ExplicitCapture | RegexOptions.RightToLeft);

    [GeneratedRegex(@"\A\s*([\w,;)]|\z)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OperandEndRegex();
}
