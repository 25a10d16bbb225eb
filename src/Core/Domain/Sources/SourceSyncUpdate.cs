using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sources;

/// <summary>The result of syncing a repository: the new sync state, an audit entry and the notifications to send.</summary>
public sealed record SourceSyncUpdate(SourceState State, AuditEntry Audit, IReadOnlyList<OutboxRow> Notifications)
{
    private const int MaxReportedProblems = 5;

    /// <summary>Returns the subject under which a source saves its runbooks.</summary>
    public static string GetSourceSubject(string sourceName) => RunbookSource.SubjectPrefix + sourceName;

    /// <summary>Creates the update for a commit that was applied.</summary>
    /// <param name="state">The sync state that includes the commit.</param>
    /// <param name="changes">The runbooks that the commit saved or archived.</param>
    /// <param name="isRewritten">Whether the previous commit is no longer in the Git history.</param>
    public static SourceSyncUpdate ForAppliedCommit(
        RunbookSource source, SourceState state, TakenRunbooks changes, bool isRewritten, DateTimeOffset now)
    {
        var detail = $"{state.Commit!.Id}: {changes.Stored.Length} saved, {changes.Retired.Length} archived"
            + (changes.RestoredCount > 0 ? $", {changes.RestoredCount} restored" : "") + DescribeRefChange(source.State, state, isRewritten);
        return new(
            state with { SourceVersion = source.Version, TakenAt = now }, CreateAuditEntry(source, "source.take", detail, now),
            source.State?.Problem is not null ? [CreateResolvedNotification(source, now)] : []);
    }

    /// <summary>
    /// Creates the update for a rejected commit or a failed fetch. Previously synced runbooks stay active. Returns null if the same problem
    /// is already recorded. At most one notification is sent per commit.
    /// </summary>
    public static SourceSyncUpdate? ForFailedSync(RunbookSource source, SourceProblem problem)
    {
        var before = source.State?.SourceVersion == source.Version ? source.State.Problem : null;
        if (before is not null && (before.Code, GetDetailWithoutDigits(before), before.Commit?.Id) == (problem.Code, GetDetailWithoutDigits(problem),
            problem.Commit?.Id))
            return null;
        var state = (source.State
            ?? new()) with
        { SourceVersion = source.Version, Problem = problem with { Since = GetProblemStartTime(before, problem) } };
        var shouldNotify = problem.Commit is not null && before?.Commit?.Id != problem.Commit.Id;
        var detail = $"{problem.Code}: {problem.Detail}" + (problem.Commit is { } commit ? $" (commit {commit.Id})" : "");
        var audit = CreateAuditEntry(source, "source.refuse", detail, problem.Since);
        return new(state, audit, shouldNotify ? [CreateRefusedNotification(source, problem)] : []);
    }

    private static string DescribeRefChange(SourceState? before, SourceState after, bool isRewritten)
    {
        if (before?.Commit is not { } previous || previous.Id == after.Commit!.Id) return "";
        if (after.Ref?.StartsWith("refs/tags/", StringComparison.Ordinal) == true && (before.Url, before.Ref) == (after.Url, after.Ref))
            return $"; {after.Ref} was moved from {previous.Id}";
        return isRewritten ? $"; the Git history was rewritten and no longer contains {previous.Id}" : "";
    }

    // Strip digits so that Git timeouts with different durations compare equal.
    private static string GetDetailWithoutDigits(SourceProblem problem) => string.Concat(problem.Detail.Where(c => !char.IsAsciiDigit(c)));

    private static DateTimeOffset GetProblemStartTime(SourceProblem? before, SourceProblem problem) =>
        before is not null && before.Commit?.Id == problem.Commit?.Id ? before.Since : problem.Since;

    private static IEnumerable<string> GetProblemLines(SourceProblem problem) =>
        problem.Files.IsEmpty ? [problem.Detail] : problem.Files.Take(MaxReportedProblems).Select(f => f.ToString());

    private static AuditEntry CreateAuditEntry(RunbookSource source, string action, string detail, DateTimeOffset now) =>
        new(now, GetSourceSubject(source.Name), source.Tenant, action, GetSourceSubject(source.Name), "ok", null, null, detail);

    private static OutboxRow CreateResolvedNotification(RunbookSource source, DateTimeOffset now)
    {
        const string Type = NotificationEventTypes.IncidentResolved;
        var payload = new JsonObject { ["event"] = Type, ["tenant_id"] = source.Tenant.Value, ["source"] = source.Name };
        return new(Type, $"{Type}:{source.Tenant.Value}:source:{source.Name}:{now.ToUnixTimeMilliseconds()}", payload.ToJsonString())
        {
            Resolves = [NotificationEventTypes.SourceRefused],
        };
    }

    private static OutboxRow CreateRefusedNotification(RunbookSource source, SourceProblem problem) => new(
        NotificationEventTypes.SourceRefused,
        $"{NotificationEventTypes.SourceRefused}:{source.Tenant.Value}:{source.Name}:{problem.Commit!.Id}",
        new JsonObject
        {
            ["event"] = NotificationEventTypes.SourceRefused,
            ["tenant_id"] = source.Tenant.Value,
            ["source"] = source.Name,
            ["commit"] = problem.Commit.Id[..RunbookOrigin.ShortHashLength],
            ["author"] = problem.Commit.Author,
            ["subject"] = problem.Commit.Subject,
            ["reason"] = problem.Code,
            ["problems"] = new JsonArray([.. GetProblemLines(problem).Select(line => JsonValue.Create(line))]),
            ["at"] = WireTimeFormatter.FormatTimestamp(problem.Since),
            ["link"] = $"/sources?name={source.Name}",
        }.ToJsonString());
}
