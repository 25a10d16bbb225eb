using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Imports;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>A SQL statement and its parameter values. The values are bound as parameters and never spliced into the text.</summary>
public sealed record SqlStatement(string Text, ImmutableArray<string> Values)
{
    /// <summary>The declared type of each value. Empty if all are text.</summary>
    public ImmutableArray<InputType> Types { get; init; } = [];

    /// <summary>The import that a worker must run instead of the text, which is only a placeholder. Null for any other statement.</summary>
    public SqlImport? Import { get; init; }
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

    public SqlEngine Engine => SqlEngines.FindByScheme(DatabaseUrl.Scheme)!;

    /// <summary>The port from the URL, or the database's default port.</summary>
    public int Port => DatabaseUrl.Port > 0 ? DatabaseUrl.Port : Engine.DefaultPort;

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
        return call is not null && call.Statements.Any(s => ReadOnlySqlArguments.NeedsTransaction(s.Text, call.Engine.Dialect))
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
            : rest.Count == 0 || !Uri.TryCreate(rest[0], UriKind.Absolute, out var uri)
                || SqlEngines.FindByScheme(uri.Scheme) is null || uri.Host.Length == 0
                ? "The first argument must be the database URL, such as postgresql://monitor@db-1:5432/app."
            : uri.UserInfo.Contains(':', StringComparison.Ordinal)
                ? "The URL must not contain a password. Add a credential to the step with 'env: DB_PASSWORD'."
            : rest.Count == 1 ? "A SQL statement is required after the URL."
            : CommandUrlValidator.ValidateUrlPath(rest[0]);
        if (problem is not null)
            return null;
        var address = new Uri(rest[0]);
        var engine = SqlEngines.FindByScheme(address.Scheme)!;
        if (SqlUrlOptions.Parse(rest[0], engine, out problem) is not { } settings)
            return null;
        var statements = SplitStatements(rest.Skip(1)).Select(s => SqlParameterTypes.ReadMarkers(s, engine)).ToImmutableArray();
        if (statements.Any(s => string.IsNullOrWhiteSpace(s.Text)))
            problem = "One of the SQL statements is empty.";
        else if (options.Contains(DryRunOption))
            problem = statements.Select(s => engine.Scripts.ValidateDryRun(s.Text)).FirstOrDefault(p => p is not null);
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
}
