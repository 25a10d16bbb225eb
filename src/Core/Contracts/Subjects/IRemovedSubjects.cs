using Cavra.Actors.Identity;

namespace Cavra.Actors.Subjects;

/// <summary>Knows which people and service accounts are disabled or deleted.</summary>
public interface IRemovedSubjects
{
    /// <summary>Returns a sentence such as "bob is disabled." if the subject or its owner was removed, and otherwise null. Reads a cache.</summary>
    string? DescribeRemoval(TenantId tenant, string subject, string? owner = null);

    /// <summary>Loads the changes that other servers have made.</summary>
    Task RefreshAsync(CancellationToken cancellationToken);
}
