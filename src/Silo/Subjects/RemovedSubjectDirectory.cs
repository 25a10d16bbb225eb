using Cavra.Actors.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Silo.Subjects;

/// <summary>Finds removals among the built-in users, the configured directory and the service accounts.</summary>
internal sealed class RemovedSubjectDirectory(SiloSettings settings, IRegistryDirectory<BuiltInUser> users, IAccountDirectory accounts)
    : IRemovedSubjects
{
    public string? DescribeRemoval(TenantId tenant, string subject, string? owner = null)
    {
        // An alert starts a webhook's runs, and must still reach the team after the person who saved the webhook has left.
        if (subject.StartsWith(GrantCoverage.HookPrefix, StringComparison.Ordinal)) return null;
        var removal = subject.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)
            ? DescribeAccount(tenant, subject[ServiceAccount.SubjectPrefix.Length..])
            : DescribePerson(tenant, subject);
        return removal ?? DescribePerson(tenant, owner);
    }

    public Task RefreshAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(users.RefreshAsync(cancellationToken), accounts.RefreshAsync(cancellationToken));

    private string? DescribeAccount(TenantId tenant, string name)
    {
        if (!accounts.GetItems(tenant).TryGetValue(name, out var account)) return $"Service account {name} was deleted.";
        return account.Enabled ? DescribePerson(tenant, account.Owner) : $"Service account {name} is disabled.";
    }

    private string? DescribePerson(TenantId tenant, string? name)
    {
        if (name is null) return null;
        var isDisabled = users.Find(tenant, name) is { State: UserState.Disabled } || settings.DisabledSubjects.Contains((tenant, name));
        return isDisabled ? $"{name} is disabled." : null;
    }
}
