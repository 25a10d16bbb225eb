using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>A statement with the values that are bound to it, never spliced into its text.</summary>
public sealed record SqlStatement(string Text, ImmutableArray<string> Values);

/// <summary>
/// The command of a step with <c>connector: sql</c>, taken apart: <c>[--transaction] [--dry-run] [--json] URL STATEMENT VALUE...
/// [; STATEMENT VALUE...]</c>.
/// </summary>
public sealed partial record SqlCall
{
    /// <summary>The option by which a transaction is taken back at its end.</summary>
    public const string DryOption = "--dry-run";

    /// <summary>Word between two statements.</summary>
    public const string Separator = ";";

    /// <summary>The first argument by which the worker tells its client that the step is read-only. Runbooks cannot use it.</summary>
    internal const string ReadOnlyMarker = "--enforce-read-only";

    private static readonly string[] Schemes = ["postgresql", "postgres", "mysql", "mariadb"];

    /// <summary>Where the database is.</summary>
    public required Uri Address { get; init; }

    /// <summary>What the address says beside the place.</summary>
    public required SqlOptions Options { get; init; }

    /// <summary>What runs, in order.</summary>
    public required ImmutableArray<SqlStatement> Statements { get; init; }

    /// <summary>All statements or none.</summary>
    public bool InTransaction { get; init; }

    /// <summary>Whether that transaction is taken back at its end: then the output says what would change.</summary>
    public bool IsDry { get; init; }

    /// <summary>Whether the statements run in a read-only transaction.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Rows as JSON instead of a table.</summary>
    public bool AsJson { get; init; }

    /// <summary>Whether it is a PostgreSQL; else a MySQL or MariaDB.</summary>
    public bool IsPostgres => IsOfPostgres(Address);

    /// <summary>The port: the database's own when none is written.</summary>
    public int Port => Address.Port > 0 ? Address.Port : IsPostgres ? 5432 : 3306;

    /// <summary>A value as a word of the command: <c>;</c> behind backslashes is one, with one backslash less.</summary>
    public static string AsValue(string value) => IsMarked(value) ? "\\" + value : value;

    /// <summary>Reads the arguments of the worker's client: a command, which may follow the read-only marker.</summary>
    public static SqlCall? ReadClientArguments(IReadOnlyList<string> words, out string? problem)
    {
        if (words is not [ReadOnlyMarker, ..])
            return Read(words, out problem);
        var call = Read([.. words.Skip(1)], out problem);
        var dialect = call is { IsPostgres: true } ? SqlDialect.Postgres : SqlDialect.MySql;
        return call is not null && call.Statements.Any(s => ReadOnlyClientCalls.NeedsTransaction(s.Text, dialect))
            ? call with { IsReadOnly = true, InTransaction = true }
            : call;
    }

    /// <summary>Reads a command; null with a problem in words.</summary>
    public static SqlCall? Read(IReadOnlyList<string> words, out string? problem)
    {
        var options = words.TakeWhile(w => w.StartsWith("--", StringComparison.Ordinal)).ToList();
        var rest = words.Skip(options.Count).ToList();
        problem = options.Find(o => o is not ("--transaction" or DryOption or "--json")) is { } unknown
            ? $"{unknown} is not a supported option. Supported options: --transaction, {DryOption}, --json."
            : rest.Count == 0 || !Uri.TryCreate(rest[0], UriKind.Absolute, out var at) || !Schemes.Contains(at.Scheme) || at.Host.Length == 0
                ? "The first argument must be the database URL, such as postgresql://monitor@db-1:5432/app."
            : at.UserInfo.Contains(':', StringComparison.Ordinal)
                ? "The URL must not contain a password. Add a credential to the step with 'env: DB_PASSWORD'."
            : rest.Count == 1 ? "A SQL statement is required after the URL."
            : AddressText.PathProblem(rest[0]);
        if (problem is not null)
            return null;
        var address = new Uri(rest[0]);
        if (SqlOptions.Read(rest[0], IsOfPostgres(address), out problem) is not { } settings)
            return null;
        var statements = Split(rest.Skip(1)).ToImmutableArray();
        if (statements.Any(s => string.IsNullOrWhiteSpace(s.Text)))
            problem = "A statement is empty.";
        else if (options.Contains(DryOption))
            problem = statements.Select(s => DryProblem(s.Text, IsOfPostgres(address))).FirstOrDefault(p => p is not null);
        return problem is not null ? null : new SqlCall
        {
            Address = address,
            Options = settings,
            Statements = statements,
            InTransaction = options.Contains("--transaction") || options.Contains(DryOption),
            IsDry = options.Contains(DryOption),
            AsJson = options.Contains("--json"),
        };
    }

    /// <summary>MySQL commits by itself at most statements that change no rows, so only those are allowed there that it can take back.</summary>
    private static string? DryProblem(string statement, bool isPostgres) =>
        isPostgres && EndIn(statement) is { } word ? $"{word} would end the transaction that {DryOption} needs to roll back. Remove the statement."
        : !isPostgres && !OfRows().IsMatch(statement)
            ? $"On MySQL and MariaDB, {DryOption} supports only single statements that read or change rows. Other statements cannot be rolled back."
        : null;

    private static string? EndIn(string statement)
    {
        var found = Ending().Match(statement) is { Success: true } plain ? plain : End().Match(WithoutBodies(statement));
        return found.Success ? found.Groups["word"].Value.ToUpperInvariant() : null;
    }

    /// <summary>The text without what stands between dollar signs: bodies of functions and blocks, whose END is their own.</summary>
    private static string WithoutBodies(string statement)
    {
        var (text, from, open) = (new StringBuilder(), 0, (string?)null);
        foreach (Match quote in DollarQuote().Matches(statement))
        {
            if (open is null)
                text.Append(statement, from, quote.Index - from);
            else if (quote.Value != open)
                continue;
            open = open is null ? quote.Value : null;
            from = quote.Index + quote.Length;
        }

        return (open is null ? text.Append(statement, from, statement.Length - from) : text).ToString();
    }

    private static bool IsOfPostgres(Uri address) => address.Scheme.StartsWith("postgres", StringComparison.Ordinal);

    private static bool IsMarked(string word) =>
        word.EndsWith(Separator, StringComparison.Ordinal) && word.AsSpan(0, word.Length - 1).Trim('\\').IsEmpty;

    private static IEnumerable<SqlStatement> Split(IEnumerable<string> words)
    {
        var now = new List<string>();
        foreach (var word in words.Append(Separator))
        {
            if (word != Separator)
            {
                now.Add(IsMarked(word) ? word[1..] : word);
                continue;
            }

            yield return new SqlStatement(now.FirstOrDefault() ?? "", [.. now.Skip(1)]);
            now.Clear();
        }
    }

    // Behind a comment too.
    [GeneratedRegex(@"(^|;|\*/|\n)\s*(?<word>COMMIT|ROLLBACK|ABORT|PREPARE\s+TRANSACTION)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Ending();

    // A line that begins with it mostly ends a CASE; the server is asked at the end whether the transaction still stands.
    [GeneratedRegex(@"(^|;)\s*(?<word>END)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex End();

    [GeneratedRegex(@"\$([A-Za-z_][A-Za-z0-9_]*)?\$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex DollarQuote();

    [GeneratedRegex(@"\A\s*(SELECT|INSERT|UPDATE|DELETE|REPLACE|WITH|SHOW|EXPLAIN|TABLE|VALUES)\b[^;]*;?\s*\z",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OfRows();
}
