using Cavra.Actors.Application.People;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Checks a service account's owner. A misspelled owner would let the real one approve the account's runs.</summary>
public sealed class AccountOwnerChecker(IRegistryDirectory<BuiltInUser> users, ISubjectDirectory subjects, IPersonNames names, IUserRoleReader roles)
{
    /// <summary>Returns why the name cannot be an owner, or null.</summary>
    /// <param name="hasProvider">With an identity provider, an unknown name can belong to a person who has not signed in yet.</param>
    public async Task<string?> FindErrorAsync(TenantId tenant, string owner, bool hasProvider)
    {
        if (!hasProvider) return users.Find(tenant, owner) is null ? "is not a user. Check the spelling, or invite the person first" : null;
        return !await IsKnownAsync(tenant, owner) && FindMeantSubject(tenant, owner) is { } meant
            ? $"is not how the identity provider identifies this person. Use {meant}"
            : null;
    }

    /// <summary>Returns a warning for as long as the owner is unknown, or null.</summary>
    public async Task<string?> FindWarningAsync(TenantId tenant, string owner)
    {
        if (await IsKnownAsync(tenant, owner)) return null;
        return FindMeantSubject(tenant, owner) is { } meant
            ? $"The owner {owner} signs in as {meant}, and can therefore approve this account's runs. Change the owner to {meant}."
            : $"No one has signed in as {owner}. If the owner signs in under another name, they can approve this account's runs.";
    }

    private async Task<bool> IsKnownAsync(TenantId tenant, string owner) =>
        users.Find(tenant, owner) is not null || names.GetNames(tenant).ContainsKey(owner) || !(await roles.GetRolesAsync(tenant, owner)).IsEmpty;

    /// <summary>Finds the person with this display name, or with this name in another case. People can choose their display names.</summary>
    private string? FindMeantSubject(TenantId tenant, string owner)
    {
        var displayed = names.GetNames(tenant).Where(pair => pair.Value.Equals(owner, StringComparison.OrdinalIgnoreCase)).Select(pair => pair.Key);
        var respelled = subjects.GetSubjects(tenant).Select(subject => subject.Name)
            .Where(name => name.Equals(owner, StringComparison.OrdinalIgnoreCase));
        return respelled.Concat(displayed).FirstOrDefault();
    }
}
