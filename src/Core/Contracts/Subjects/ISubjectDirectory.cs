using Cavra.Actors.Identity;

namespace Cavra.Actors.Subjects;

/// <summary>
/// An in-memory directory of the subjects who can satisfy a quorum: configured subjects plus those whose token was seen in the last 30
/// days. Reads are cheap.
/// </summary>
public interface ISubjectDirectory
{
    /// <summary>Returns the tenant's subjects with their roles and groups.</summary>
    ImmutableArray<Subject> GetSubjects(TenantId tenant);

    /// <summary>
    /// Whether the directory contains every possible approver. With an external identity provider and no configured subjects, users are
    /// known only after their first request, so a quorum that looks unsatisfiable may still be met.
    /// </summary>
    bool IsComplete => true;

    /// <summary>A counter that increases when any tenant's subjects change, which causes earlier plans to be re-evaluated.</summary>
    long Version { get; }

    /// <summary>
    /// Records that an actor's token was seen. The record is saved in the background, at most once per minute for each subject and set of
    /// roles.
    /// </summary>
    void RecordSeen(Actor actor);
}

/// <summary>A person or service.</summary>
[GenerateSerializer, Alias("cavra.subject"), Immutable]
public sealed record Subject(string Name, ImmutableArray<string> Roles)
{
    /// <summary>
    /// For a service account, its owner. The account and its owner together fill one place in a quorum, and neither can approve the owner's
    /// own request.
    /// </summary>
    [Id(2)] public string? Owner { get; init; }

    /// <summary>The person responsible for the subject: the owner if there is one, otherwise the subject itself.</summary>
    public string Person => Owner ?? Name;
}
