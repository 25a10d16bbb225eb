using Cavra.Actors.Identity;

namespace Cavra.Actors.Subjects;

/// <summary>Finds the roles and groups of a user who is not the caller, such as a schedule's owner.</summary>
public interface IUserRoleReader
{
    /// <summary>Returns those of the user's latest sign-in on any server. Empty if the user is unknown or disabled.</summary>
    Task<ImmutableArray<string>> GetRolesAsync(TenantId tenant, string user);
}
