using System.Security.Cryptography;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>Describes the sessions that SQL ends or interrupts, and recognizes them later. It never reads their queries.</summary>
/// <param name="catalog">A session of the write user, who must see the same facts before the approval and after it.</param>
internal abstract class SessionInspector(CatalogReader catalog)
{
    private const int MaxListedMatches = 5;
    private const string Absent = "none";

    private static readonly string[] SignalFunctions = ["pg_terminate_backend", "pg_cancel_backend", "rds_kill", "rds_kill_query"];

    private readonly Dictionary<string, string> _fingerprints = new(StringComparer.Ordinal);

    /// <inheritdoc cref="ChangeFindings.Sessions"/>
    internal ImmutableArray<string> Fingerprints => [.. _fingerprints.Take(ChangeFindings.MaxSessions).Select(entry => $"{entry.Key} {entry.Value}")];

    protected CatalogReader Catalog => catalog;

    /// <summary>Selects a session's user, its state, the age of its transaction or else of its state, and what identifies it.</summary>
    protected abstract string FindSql { get; }

    internal static bool EndsSessions(SqlTerms terms) => terms.Words is ["kill", ..] || terms.Words.Any(IsSignalFunction);

    /// <param name="canQuery">Whether the statement's own filter may run before the approval. It could test guesses of other sessions' SQL.</param>
    internal async Task<List<string>> DescribeAsync(SqlStatement statement, bool canQuery, CancellationToken cancellationToken)
    {
        var terms = new SqlTerms(statement.Text, catalog.Engine);
        List<string> lines = [];
        var ids = ListIds(statement, terms);
        foreach (var id in ids.OfType<string>())
        {
            var found = await FindAsync(id, cancellationToken);
            _fingerprints[id] = ComputeFingerprint(found);
            lines.Add(await FormatAsync(id, found, cancellationToken));
        }

        if (ids.Count > 0 && !ids.Contains(null))
            return lines;
        if (!canQuery || await TryListMatchesAsync(statement, terms, cancellationToken) is not { } matches)
            return [.. lines, "Which sessions the SQL ends is unknown."];

        lines.Add(FormattableString.Invariant($"Sessions that match now: {matches.Count}. The SQL selects them again when it runs."));
        foreach (var id in matches.Take(MaxListedMatches))
            lines.Add("  " + await FormatAsync(id, await FindAsync(id, cancellationToken), cancellationToken));
        return lines;
    }

    /// <summary>Returns why the statements must not run, or null. A session that has ended meanwhile is no reason.</summary>
    internal async Task<string?> FindReplacedAsync(
        IEnumerable<SqlStatement> statements, ImmutableArray<string> approved, CancellationToken cancellationToken)
    {
        foreach (var id in statements.SelectMany(statement => ListIds(statement, new(statement.Text, catalog.Engine))).OfType<string>())
        {
            var shown = approved.FirstOrDefault(entry => entry.StartsWith(id + " ", StringComparison.Ordinal));
            if (shown is not null && await FindAsync(id, cancellationToken) is { } found && shown != $"{id} {ComputeFingerprint(found)}")
                return $"the ID {id} now belongs to another session than the one that approvers saw";
        }

        return null;
    }

    protected virtual string DescribeMissing(string id) => $"there is no session {id}";

    /// <summary>Returns the seconds for which the session has been in a transaction, if <see cref="FindSql"/> does not tell.</summary>
    protected virtual Task<string?> FindTransactionAgeAsync(string id, CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>Returns the IDs that the statement's own filter selects now, or null if they are unknown.</summary>
    protected virtual Task<List<string>?> TryListMatchesAsync(SqlStatement statement, SqlTerms terms, CancellationToken cancellationToken) =>
        Task.FromResult<List<string>?>(null);

    protected static bool IsSignalFunction(string word) => SignalFunctions.Contains(word.Split('.')[^1]);

    private static string ComputeFingerprint(string[]? session) =>
        session is null ? Absent : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(session[3])))[..16];

    /// <summary>Returns the ID in each call, or null where it is computed.</summary>
    private static List<string?> ListIds(SqlStatement statement, SqlTerms terms)
    {
        var words = terms.Words;
        if (words is ["kill", .. var rest])
        {
            var operands = rest.SkipWhile(word => word is "hard" or "soft" or "connection" or "query").ToList();
            return [operands is [var only] ? ReadId(statement, only) : null];
        }

        return
        [
            .. words.Index().Where(entry => IsSignalFunction(entry.Item))
                .Select(entry => words[(entry.Index + 1)..] is ["(", var argument, ")" or ",", ..] ? ReadId(statement, argument) : null),
        ];
    }

    private static string? ReadId(SqlStatement statement, string argument)
    {
        var text = argument switch
        {
            "?" when statement.Values is [var only] => only,
            ['$', .. var digits] when int.TryParse(digits, CultureInfo.InvariantCulture, out var number) =>
                statement.Values.ElementAtOrDefault(number - 1),
            _ => argument.Trim('\''),
        };
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id.ToString(CultureInfo.InvariantCulture) : null;
    }

    private async Task<string[]?> FindAsync(string id, CancellationToken cancellationToken) =>
        (await catalog.TryQueryAsync(FindSql, 4, [id], cancellationToken))?.FirstOrDefault();

    private async Task<string> FormatAsync(string id, string[]? session, CancellationToken cancellationToken)
    {
        if (session is not [var user, var state, var age, _])
            return $"Warning: {DescribeMissing(id)}.";
        if (state.Length == 0)
            return $"Session {id}: {user}. Its age and state are unknown.";

        var transaction = await FindTransactionAgeAsync(id, cancellationToken);
        var suffix = transaction is { } open ? $", in a transaction for {CatalogReader.FormatAge(open)}" : "";
        return $"Session {id}: {user}, {state} for {CatalogReader.FormatAge(age)}{suffix}.";
    }
}
