using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>A SQL statement and its parameter values. The values are bound as parameters and never spliced into the text.</summary>
public sealed record SqlStatement(string Text, ImmutableArray<string> Values)
{
    /// <summary>The declared type of each value. Empty if all are text.</summary>
    public ImmutableArray<InputType> Types { get; init; } = [];
}

/// <summary>
/// The parsed command of a <c>connector: sql</c> step: <c>[--transaction] [--dry-run] [--json] URL STATEMENT VALUE... [; STATEMENT
/// VALUE...]</c>.
/// </summary>
public sealed record SqlStepRequest
{
    /// <summary>The option that runs the statements in a transaction and then rolls it back.</summary>
    public const string DryRunOption = "--dry-run";

    /// <summary>The argument that separates two statements.</summary>
    public const string Separator = ";";

    /// <summary>The leading argument that the worker passes to its SQL client for a read-only step. Runbooks cannot use it.</summary>
    internal const string ReadOnlyMarker = "--enforce-read-only";

    private static readonly string[] Schemes = ["postgresql", "postgres", "mysql", "mariadb"];

    public required Uri DatabaseUrl { get; init; }

    /// <summary>The connection options from the URL's query string.</summary>
    public required SqlUrlOptions Options { get; init; }

    /// <summary>The statements to run, in order.</summary>
    public required ImmutableArray<SqlStatement> Statements { get; init; }

    /// <summary>Whether all statements run in one transaction.</summary>
    public bool InTransaction { get; init; }

    /// <summary>Whether the transaction is rolled back at the end, so that the output only shows what would change.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Whether the statements run in a read-only transaction.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether to print rows as JSON instead of a table.</summary>
    public bool AsJson { get; init; }

    /// <summary>True for PostgreSQL, and false for MySQL or MariaDB.</summary>
    public bool IsPostgres => IsPostgresUrl(DatabaseUrl);

    /// <summary>The port from the URL, or the database's default port.</summary>
    public int Port => DatabaseUrl.Port > 0 ? DatabaseUrl.Port : IsPostgres ? 5432 : 3306;

    /// <summary>
    /// Escapes a parameter value so that it is not parsed as the statement separator. A <c>;</c> preceded only by backslashes gets one more
    /// backslash, which parsing removes.
    /// </summary>
    public static string EscapeParameterValue(string value) => IsSeparatorOrEscapedSeparator(value) ? "\\" + value : value;

    /// <summary>Parses the arguments of the worker's SQL client: a step command, optionally preceded by the read-only marker.</summary>
    public static SqlStepRequest? ParseClientArguments(IReadOnlyList<string> arguments, out string? problem)
    {
        if (arguments is not [ReadOnlyMarker, ..])
            return Parse(arguments, out problem);
        var call = Parse([.. arguments.Skip(1)], out problem);
        var dialect = call is { IsPostgres: true } ? SqlDialect.Postgres : SqlDialect.MySql;
        return call is not null && call.Statements.Any(s => ReadOnlySqlArguments.NeedsTransaction(s.Text, dialect))
            ? call with { IsReadOnly = true, InTransaction = true }
            : call;
    }

    /// <summary>Parses a SQL step's command. If it is invalid, returns null and sets the error message.</summary>
    public static SqlStepRequest? Parse(IReadOnlyList<string> arguments, out string? problem)
    {
        var options = arguments.TakeWhile(w => w.StartsWith("--", StringComparison.Ordinal)).ToList();
        var rest = arguments.Skip(options.Count).ToList();
        problem = options.Find(o => o is not ("--transaction" or DryRunOption or "--json")) is { } unknown
            ? $"{unknown} is not a supported option. Supported options: --transaction, {DryRunOption}, --json."
            : rest.Count == 0 || !Uri.TryCreate(rest[0], UriKind.Absolute, out var uri) || !Schemes.Contains(uri.Scheme) || uri.Host.Length == 0
                ? "The first argument must be the database URL, such as postgresql://monitor@db-1:5432/app."
            : uri.UserInfo.Contains(':', StringComparison.Ordinal)
                ? "The URL must not contain a password. Add a credential to the step with 'env: DB_PASSWORD'."
            : rest.Count == 1 ? "A SQL statement is required after the URL."
            : CommandUrlValidator.ValidateUrlPath(rest[0]);
        if (problem is not null)
            return null;
        var address = new Uri(rest[0]);
        if (SqlUrlOptions.Parse(rest[0], IsPostgresUrl(address), out problem) is not { } settings)
            return null;
        var statements = SplitStatements(rest.Skip(1)).Select(s => SqlParameterTypes.ReadMarkers(s, IsPostgresUrl(address))).ToImmutableArray();
        if (statements.Any(s => string.IsNullOrWhiteSpace(s.Text)))
            problem = "One of the SQL statements is empty.";
        else if (options.Contains(DryRunOption))
            problem = statements.Select(s => ValidateDryRunStatement(s.Text, IsPostgresUrl(address))).FirstOrDefault(p => p is not null);
        return problem is not null ? null : new SqlStepRequest
        {
            DatabaseUrl = address,
            Options = settings,
            Statements = statements,
            InTransaction = options.Contains("--transaction") || options.Contains(DryRunOption),
            IsDryRun = options.Contains(DryRunOption),
            AsJson = options.Contains("--json"),
        };
    }

    /// <summary>
    /// Returns an error message if a dry run could not roll back the statement, or null. MySQL implicitly commits on most statements other
    /// than row changes, so only reads and row changes are allowed there.
    /// </summary>
    private static string? ValidateDryRunStatement(string statement, bool isPostgres) =>
        isPostgres && FindTransactionEndKeyword(statement) is { } keyword
            ? $"{keyword} would end the transaction that {DryRunOption} needs to roll back. Remove the statement."
        : !isPostgres && !RowStatementRegex.IsMatch(statement)
            ? $"On MySQL and MariaDB, {DryRunOption} supports only single statements that read or change rows. Other statements cannot be rolled back."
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

    private static bool IsPostgresUrl(Uri address) => address.Scheme.StartsWith("postgres", StringComparison.Ordinal);

    private static bool IsSeparatorOrEscapedSeparator(string word) =>
        word.EndsWith(Separator, StringComparison.Ordinal) && word.AsSpan(0, word.Length - 1).Trim('\\').IsEmpty;

    private static IEnumerable<SqlStatement> SplitStatements(IEnumerable<string> words)
    {
        var current = new List<string>();
        foreach (var word in words.Append(Separator))
        {
            if (word != Separator)
            {
                current.Add(IsSeparatorOrEscapedSeparator(word) ? word[1..] : word);
                continue;
            }

            yield return new SqlStatement(current.FirstOrDefault() ?? "", [.. current.Skip(1)]);
            current.Clear();
        }
    }

    // Matches a keyword that ends a transaction, including one that follows a comment.
    private static BoundedRegex TransactionEndRegex => field ??= new(
        @"(^|;|\*/|\n)\s*(?<word>COMMIT|ROLLBACK|ABORT|PREPARE\s+TRANSACTION)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // Matches `END` only at the start of a statement, because at the start of a line it usually closes a `CASE`. The client later checks
    // with the server that the transaction is still open.
    private static BoundedRegex EndStatementRegex => field ??= new(@"(^|;)\s*(?<word>END)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    private static BoundedRegex DollarQuoteRegex => field ??= new(@"\$([A-Za-z_][A-Za-z0-9_]*)?\$", RegexOptions.ExplicitCapture);

    private static BoundedRegex RowStatementRegex => field ??= new(
        @"\A\s*(SELECT|INSERT|UPDATE|DELETE|REPLACE|WITH|SHOW|EXPLAIN|TABLE|VALUES)\b[^;]*;?\s*\z",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);
}
