using Cavra.Actors.Identity;

namespace Cavra.Actors.Subjects;

/// <summary>
/// Who exists, for quorums: configured subjects plus those whose token was seen in the last 30 days. Reads are from
/// memory and cheap.
/// </summary>
public interface ISubjectDirectory
{
    /// <summary>A tenant's subjects with their roles and groups.</summary>
    ImmutableArray<Subject> Subjects(TenantId tenant);

    /// <summary>
    /// Whether everybody who could decide is in it. With an issuer of one's own and no configured subjects people are only known once they have
    /// called, so that a quorum that the directory cannot meet may still be met.
    /// </summary>
    bool IsComplete => true;

    /// <summary>Rises when any tenant's answer changed; plans made earlier are judged anew.</summary>
    long Version { get; }

    /// <summary>Notes that a token was seen; stored in the background, at most once a minute per subject and set of roles.</summary>
    void Seen(Actor actor);
}

/// <summary>A person or service.</summary>
[GenerateSerializer, Alias("cavra.subject"), Immutable]
public sealed record Subject(string Name, ImmutableArray<string> Roles)
{
    /// <summary>For a service account, the person that owns it; both fill one place of a quorum, and none when that person asks.</summary>
    [Id(2)] public string? Owner { get; init; }

    /// <summary>The person behind the subject: the owner, else the subject.</summary>
    public string Person => Owner ?? Name;
}
