using System.Data.Common;
using Cavra.Actors.Approvals;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution.Keeping;

namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>The lines for approvers, and the sessions that they describe.</summary>
internal sealed record SqlImpact(string Text, bool HasWarning, ImmutableArray<string> Sessions);

/// <summary>Tells approvers what changes to schemas, sessions and settings will affect. Its lines contain no rows.</summary>
internal sealed class SqlImpactReporter(DatabaseStepContext context, IImpactRules rules, SqlSession writer, CatalogReader monitor)
{
    private const string WarningPrefix = "Warning: ";
    private const int MaxSchemaStatements = 50;
    private const int MaxListedBlockers = 3;

    // An approval shows only the end of a longer output.
    private const int MaxTextLength = ApprovalFindings.MaxStepOutputLength - 300;

    // A smaller table is rewritten in about a second.
    private const long MinBytesForWarning = 10_000_000;

    private readonly CatalogReader _catalog = rules.CreateCatalog(writer);
    private readonly List<string> _lines = [];
    private readonly List<TableImpact> _tables = [];
    private int _schemaStatements;

    private SessionInspector Sessions => field ??= rules.CreateSessionInspector(_catalog);

    private ISchemaCostEstimator Estimator => field ??= rules.CreateEstimator(_catalog, monitor);

    internal static async Task<SqlImpact> DescribeAsync(DatabaseStepContext context, List<PlannedStep> steps, CancellationToken cancellationToken)
    {
        if (context.Driver.Impact is not { } rules)
            return Format([], []);
        var database = context.Database;
        var scripts = steps.Where(step => step is { Database.CanWrite: true, CapturesRows: false })
            .Select(step => SqlScript.Parse(step.Command, context.Engine, out _)).ToList();
        List<SqlStatement> statements = [.. scripts.SelectMany(script => script)];
        List<string> lines = [];
        if (database is { Writer.User: var user, OwnerRole: null })
            lines.AddRange(rules.ListOwnerWarnings(database.Name, user, statements));
        if (!statements.Exists(statement => HasImpact(new(statement.Text, context.Engine), rules)))
            return Format(lines, []);

        try
        {
            await using var writers = context.CreateConnections(database.Writer!);
            await using var readers = context.CreateConnections(database.Reader);
            await using var writer = await writers.OpenSessionAsync(_ => { }, cancellationToken);
            // By default, only the read user sees other users' transactions.
            await using var reader = await TryOpenAsync(readers, cancellationToken);
            var reporter = new SqlImpactReporter(context, rules, writer, rules.CreateCatalog(reader ?? writer));
            foreach (var script in scripts)
                await reporter.AddScriptAsync(script, cancellationToken);
            return Format([.. lines, .. reporter._lines], reporter.Sessions.Fingerprints);
        }
        catch (DbException)
        {
            return Format([.. lines, "The cost and the affected sessions and settings are unknown, because the lookup failed."], []);
        }
    }

    private static async Task<SqlSession?> TryOpenAsync(DatabaseConnectionFactory connections, CancellationToken cancellationToken)
    {
        try
        {
            return connections.HasCredential ? await connections.OpenSessionAsync(_ => { }, cancellationToken) : null;
        }
        catch (StepStartException)
        {
            // A server without free connections is a reason to end sessions.
            return null;
        }
    }

    private static bool HasImpact(SqlTerms terms, IImpactRules rules) =>
        SessionInspector.EndsSessions(terms) || rules.Settings.ChangesSettings(terms) || rules.ParseSchemaChange(terms) is not null;

    private static bool IsWarning(string line) => line.StartsWith(WarningPrefix, StringComparison.Ordinal);

    private static SqlImpact Format(List<string> lines, ImmutableArray<string> sessions)
    {
        lines = [.. lines.Distinct(StringComparer.Ordinal)];
        var length = 0;
        var kept = lines.OrderByDescending(IsWarning).TakeWhile(line => (length += line.Length + 1) <= MaxTextLength)
            .ToHashSet(StringComparer.Ordinal);
        var text = string.Concat(lines.Where(kept.Contains).Select(line => line + "\n"));
        if (kept.Count < lines.Count)
            text += FormattableString.Invariant($"{lines.Count - kept.Count} more findings are not shown.\n");
        return new(text, lines.Exists(IsWarning), sessions);
    }

    private async Task AddScriptAsync(ImmutableArray<SqlStatement> statements, CancellationToken cancellationToken)
    {
        var canQuery = context.Database.AutoApproveReads || context.Database.AllowPreviews;
        await _catalog.StartScriptAsync(cancellationToken);
        foreach (var statement in statements)
        {
            var terms = new SqlTerms(statement.Text, context.Engine);
            if (await _catalog.TryFollowAsync(statement.Text, terms, cancellationToken))
                continue;
            if (rules.ParseSchemaChange(terms) is { } change)
                await AddSchemaChangeAsync(change, cancellationToken);
            else if (SessionInspector.EndsSessions(terms))
                AddLines(await Sessions.DescribeAsync(statement, canQuery, cancellationToken));
            else
                AddLines(await rules.Settings.DescribeAsync(_catalog, terms, cancellationToken));
        }

        await AddTablesAsync(cancellationToken);
    }

    /// <summary>Names come from the server, and must not add lines of their own.</summary>
    private void AddLines(IEnumerable<string> lines) => _lines.AddRange(lines.Select(line => line.ReplaceLineEndings(" ")));

    private async Task AddSchemaChangeAsync(SchemaStatement change, CancellationToken cancellationToken)
    {
        if (++_schemaStatements > MaxSchemaStatements)
            _lines.Add($"{WarningPrefix}the cost of the schema changes after the first {MaxSchemaStatements} is unknown.");
        else if (change is { Tables: [], Words: not ["create", ..] })
            AddLines([$"The cost of {string.Join(' ', change.Words.Take(2)).ToUpperInvariant()} is unknown."]);
        else
            _tables.AddRange(await Estimator.EstimateAsync(change, cancellationToken));
    }

    private async Task AddTablesAsync(CancellationToken cancellationToken)
    {
        foreach (var changes in _tables.GroupBy(table => table.Name, StringComparer.Ordinal))
        {
            var costs = rules.CombineCosts([.. changes.Select(table => table.Cost).Distinct()]);
            var total = changes.MaxBy(table => table.Bytes)!;
            var blockers = await ListBlockersAsync(changes, cancellationToken);
            var size = total switch
            {
                { IsView: true } => "a view",
                { Rows: < 0 } => "size unknown",
                _ => FormattableString.Invariant($"about {total.Rows:N0} {(total.Rows == 1 ? "row" : "rows")}, {ArtifactUploader.FormatSize(total.Bytes)}"),
            };
            var isLarge = total.Bytes is < 0 or >= MinBytesForWarning;
            var lines = costs.ConvertAll(cost =>
                $"{(isLarge && (cost.IsDisruptive || cost.Work == TableWork.Unknown) ? WarningPrefix : "")}{total.Name} ({size}): {cost.Format(rules.LocksBriefly)}");
            if (changes.Any(table => table.IsEmptiedByCascade))
                lines.Add($"{WarningPrefix}CASCADE also deletes every row of {total.Name}.");
            lines.AddRange(blockers?.Take(MaxListedBlockers).Select(line => $"{WarningPrefix}{total.Name} is in use. {line}")
                ?? [$"Which transactions use {total.Name} is unknown."]);
            if (blockers?.Count > MaxListedBlockers)
                lines.Add(FormattableString.Invariant($"{blockers.Count - MaxListedBlockers} more transactions may block the change of {total.Name}."));
            AddLines(lines);
        }

        _tables.Clear();
    }

    /// <summary>The changes of one table can lock different partitions, and wait for different transactions.</summary>
    private async Task<List<string>?> ListBlockersAsync(IEnumerable<TableImpact> changes, CancellationToken cancellationToken)
    {
        // A transaction's age can advance between two lookups.
        var lines = new OrderedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var change in changes.DistinctBy(table => (table.Key, table.Cost.Blocked, table.Awaited)))
        {
            if (change.Key == TableImpact.UnknownKey)
                return null;
            if (await Estimator.ListBlockersAsync(monitor, change, cancellationToken) is not { } found)
                return null;
            found.ForEach(line => lines.TryAdd(line.Split(':')[0], line));
        }

        return [.. lines.Values];
    }
}
