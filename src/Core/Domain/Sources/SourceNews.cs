using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sources;

/// <summary>What a look at a repository changes, and who hears of it.</summary>
/// <param name="State">How far it was followed now.</param>
/// <param name="Audit">What is said of it in the audit log.</param>
/// <param name="Notices">Whom connectors tell.</param>
public sealed record SourceNews(SourceState State, AuditEntry Audit, IReadOnlyList<OutboxRow> Notices)
{
    private const int MaxTold = 5;

    /// <summary>Who stores the runbooks of a source.</summary>
    public static string Subject(string source) => RunbookSource.SubjectPrefix + source;

    /// <summary>A commit was taken.</summary>
    /// <param name="state">How far the source was followed with it.</param>
    /// <param name="taken">What changed.</param>
    /// <param name="isRewritten">Whether the commit before is no longer a part of the history.</param>
    public static SourceNews Taken(
        RunbookSource source, SourceState state, TakenRunbooks taken, bool isRewritten, DateTimeOffset now)
    {
        var detail = $"{state.Commit!.Id}: {taken.Stored.Length} saved, {taken.Retired.Length} archived"
            + (isRewritten ? $"; the Git history was rewritten and no longer contains {source.State?.Commit?.Id}" : "");
        return new(state with { SourceVersion = source.Version, TakenAt = now }, Entry(source, "source.take", detail, now), []);
    }

    /// <summary>
    /// A commit was refused, or none could be read; what was taken before stays. Null when that is known already. People are told once of each
    /// commit.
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

    // Of a server that does not answer, git says how many milliseconds it waited: others each time.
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
