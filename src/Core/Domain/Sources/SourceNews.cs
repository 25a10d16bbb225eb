using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sources;

/// <summary>The result of syncing a repository: the new sync state, an audit entry and the notifications to send.</summary>
public sealed record SourceNews(SourceState State, AuditEntry Audit, IReadOnlyList<OutboxRow> Notices)
{
    private const int MaxTold = 5;

    /// <summary>Returns the subject under which a source saves its runbooks.</summary>
    public static string Subject(string source) => RunbookSource.SubjectPrefix + source;

    /// <summary>Creates the update for a commit that was applied.</summary>
    /// <param name="state">The sync state that includes the commit.</param>
    /// <param name="taken">The runbooks that the commit saved or archived.</param>
    /// <param name="isRewritten">Whether the previous commit is no longer in the Git history.</param>
    public static SourceNews Taken(
        RunbookSource source, SourceState state, TakenRunbooks taken, bool isRewritten, DateTimeOffset now)
    {
        var detail = $"{state.Commit!.Id}: {taken.Stored.Length} saved, {taken.Retired.Length} archived"
            + (isRewritten ? $"; the Git history was rewritten and no longer contains {source.State?.Commit?.Id}" : "");
        return new(state with { SourceVersion = source.Version, TakenAt = now }, Entry(source, "source.take", detail, now), []);
    }

    /// <summary>
    /// Creates the update for a rejected commit or a failed fetch. Previously synced runbooks stay active. Returns null if the same problem
    /// is already recorded. At most one notification is sent per commit.
    /// </summary>
    public static SourceNews? Refused(RunbookSource source, SourceProblem problem)
    {
        var before = source.State?.SourceVersion == source.Version ? source.State.Problem : null;
        if (before is not null && (before.Code, Words(before), before.Commit?.Id) == (problem.Code, Words(problem), problem.Commit?.Id))
            return null;
        var state = (source.State ?? new()) with { SourceVersion = source.Version, Problem = problem with { Since = Since(before, problem) } };
        var isTold = problem.Commit is not null && before?.Commit?.Id != problem.Commit.Id;
        return new(state, Entry(source, "source.refuse", $"{problem.Code}: {problem.Detail}", problem.Since), isTold ? [Notice(source, problem)] : []);
    }

    // Strip digits so that Git timeouts with different durations compare equal.
    private static string Words(SourceProblem problem) => string.Concat(problem.Detail.Where(c => !char.IsAsciiDigit(c)));

    private static DateTimeOffset Since(SourceProblem? before, SourceProblem problem) =>
        before is not null && before.Commit?.Id == problem.Commit?.Id ? before.Since : problem.Since;

    private static IEnumerable<string> Told(SourceProblem problem) =>
        problem.Files.IsEmpty ? [problem.Detail] : problem.Files.Take(MaxTold).Select(f => f.ToString());

    private static AuditEntry Entry(RunbookSource source, string action, string detail, DateTimeOffset now) =>
        new(now, Subject(source.Name), source.Tenant, action, Subject(source.Name), "ok", null, null, detail);

    private static OutboxRow Notice(RunbookSource source, SourceProblem problem) => new(
        NoticeTypes.SourceRefused,
        $"{NoticeTypes.SourceRefused}:{source.Tenant.Value}:{source.Name}:{problem.Commit!.Id}",
        new JsonObject
        {
            ["event"] = NoticeTypes.SourceRefused,
            ["tenant_id"] = source.Tenant.Value,
            ["source"] = source.Name,
            ["commit"] = problem.Commit.Id[..RunbookOrigin.ShortHash],
            ["author"] = problem.Commit.Author,
            ["subject"] = problem.Commit.Subject,
            ["reason"] = problem.Code,
            ["problems"] = new JsonArray([.. Told(problem).Select(line => JsonValue.Create(line))]),
            ["at"] = WireTime.Text(problem.Since),
            ["link"] = $"/sources?name={source.Name}",
        }.ToJsonString());
}
