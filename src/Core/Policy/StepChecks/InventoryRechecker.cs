using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>
/// Compares the targets that a plan has pinned with the current inventory. An approval covers the pinned copy, so a step cannot
/// follow a change. Labels are left to the requirements, which decide whether they matter.
/// </summary>
internal static class InventoryRechecker
{
    public const string ChangeIntro = "The inventory changed after this run was planned";

    private const string HostRuleId = "inventory.host-changed";
    private const string ClusterRuleId = "inventory.cluster-changed";
    private const string DatabaseRuleId = "inventory.database-changed";

    /// <summary>Returns the first change that prevents the step or its rollback from running, or null.</summary>
    public static RuleHit? FindChange(StepCheckRequest request, PlannedStep step, bool isRollback)
    {
        if (request.Inventory is not { } inventory)
            return null;
        if (step.Cluster is { } cluster && DescribeCluster(cluster, inventory, request.Plan.Environment) is { } clusterChange)
            return new(ClusterRuleId, $"{ChangeIntro}: the Kubernetes cluster {cluster.Name} {clusterChange}.");
        if (step.Database is { } database && DescribeDatabase(database, inventory, request.Plan.Environment) is { } databaseChange)
            return new(DatabaseRuleId, $"{ChangeIntro}: the database {database.Name} {databaseChange}.");
        return ListHostChanges(request, inventory, step, isRollback).FirstOrDefault(change => change is not null) is { } hostChange
            ? new(HostRuleId, $"{ChangeIntro}: {hostChange}.")
            : null;
    }

    private static IEnumerable<string?> ListHostChanges(StepCheckRequest request, CurrentInventory inventory, PlannedStep step, bool isRollback)
    {
        var environment = request.Plan.Environment;
        if (step.Hosts.IsDefaultOrEmpty)
        {
            // A rolling update's step can act for its hosts from elsewhere, for example on their load balancer.
            var round = isRollback ? null : request.Plan.FindRoundForStep(step.Number);
            return (round?.Hosts ?? []).Select(name => DescribeMembership(name, inventory, environment));
        }

        var pending = request.Progress.GetPendingHosts(step.Number, isRollback).ToHashSet(StringComparer.Ordinal);
        var connector = StepConnectorRegistry.GetForStep(step);
        var switchesUser = connector.GetEffectiveUser(step.Become ?? step.Rollback?.Become) is not null;
        return step.Hosts.Where(host => pending.Contains(host.Name))
            .Select(host => DescribeMembership(host.Name, inventory, environment) ?? DescribeConnection(host, inventory, switchesUser)
                ?? (connector.HandlesMultipleHosts ? null : DescribeLoginProfile(host, inventory.Hosts[host.Name])));
    }

    /// <summary>The setting has no effect on playbooks or on jump hosts.</summary>
    private static string? DescribeLoginProfile(PlannedHost planned, InventoryHost host) =>
        planned.LoginProfile == host.LoginProfile ? null : $"host {host.Name}'s login profile was turned {(host.LoginProfile ? "on" : "off")}";

    private static string? DescribeMembership(string name, CurrentInventory inventory, TargetEnvironment environment) =>
        inventory.Hosts.GetValueOrDefault(name) switch
        {
            null => $"host {name} was removed",
            { MissingSince: not null } host => $"host {name} is no longer listed by its source {host.Source}",
            var host => DescribeMove(host, environment) is { } move ? $"host {name} {move}" : null,
        };

    private static string? DescribeConnection(PlannedHost planned, CurrentInventory inventory, bool switchesUser)
    {
        if (inventory.Hosts.GetValueOrDefault(planned.Name) is not { } host)
            return $"jump host {planned.Name} was removed";
        var change = Compare("address", planned.Address, host.Address)
            ?? (planned.Port == host.Port ? null : $"port changed from {planned.Port} to {host.Port}")
            ?? Compare("user", planned.User, host.User)
            ?? Compare("jump host", planned.Jump?.Name, host.JumpHost)
            ?? Compare("key", planned.Certificate ? "a certificate" : planned.KeyCredential, host.Certificate ? "a certificate" : host.KeyCredential)
            ?? Compare("allowed login sources", planned.LoginFrom, host.LoginFrom)
            ?? DescribeSshOptions(planned, host)
            // An additional key is harmless, because the step accepts only the planned ones.
            ?? (planned.HostKeys.All(host.HostKeys.Contains) ? null : "trusted host key was replaced or removed")
            ?? (switchesUser ? DescribeBecome(planned, host) : null);
        return change is not null ? $"host {planned.Name}'s {change}"
            : planned.Jump is { } jump ? DescribeConnection(jump, inventory, switchesUser: false)
            : null;
    }

    private static string? DescribeSshOptions(PlannedHost planned, InventoryHost host) => HostFieldDefinitions.SshOptions
        .Select(option => Compare(option.Label, option.FormatPlanned(planned), SshOptionField.FormatValue(option.GetValue(host))))
        .FirstOrDefault(change => change is not null);

    private static string? DescribeMove(IInventoryTarget target, TargetEnvironment environment) =>
        target.Environment == environment ? null : $"moved from {environment.ToWireName()} to {target.Environment.ToWireName()}";

    private static string? DescribeBecome(PlannedHost planned, InventoryHost host) =>
        Compare("become method", planned.BecomeMethod.ToWireName(), host.BecomeMethod.ToWireName())
        ?? Compare("become credential", planned.BecomeCredential, host.BecomeCredential);

    private static string? DescribeCluster(PlannedKubeCluster planned, CurrentInventory inventory, TargetEnvironment environment)
    {
        if (inventory.Clusters.GetValueOrDefault(planned.Name) is not { } cluster)
            return "was removed";
        if (DescribeMove(cluster, environment) is { } move)
            return move;
        if (!cluster.Namespaces.IsEmpty && (planned.Namespaces.IsEmpty || !planned.Namespaces.All(cluster.Namespaces.Contains)))
            return $"is now limited to the namespaces {string.Join(", ", cluster.Namespaces)}";
        var setting = planned.Server != cluster.Server ? $"server, {cluster.Server}"
            : planned.CertificateAuthority != cluster.CertificateAuthority ? "certificate authority"
            : planned.TlsServerName != cluster.TlsServerName ? "TLS server name"
            : planned.Credential != cluster.Credential ? "credential"
            : planned.Impersonate != cluster.Impersonate ? "impersonation setting"
            : null;
        return setting is not null ? $"has a different {setting}"
            : planned.AllowHelmSecrets && !cluster.AllowHelmSecrets ? "no longer allows reading Helm's Secrets"
            : null;
    }

    private static string? DescribeDatabase(PlannedDatabase planned, CurrentInventory inventory, TargetEnvironment environment)
    {
        if (inventory.Databases.GetValueOrDefault(planned.Name) is not { } database)
            return "was removed";
        var hasSameLogin = planned.CanWrite
            ? planned.Writer == new DatabaseLogin(database.WriteUser, database.WriteCredential ?? "")
            : planned.Reader == new DatabaseLogin(database.ReadUser, database.ReadCredential ?? "");
        return DescribeMove(database, environment) ?? planned switch
        {
            _ when planned.Url != database.Url => $"has a different URL, {database.Url}",
            _ when planned.CertificateAuthority != database.CertificateAuthority => "has a different certificate authority",
            _ when !hasSameLogin => "has a different user or credential",
            _ when planned.Jump?.Name != database.JumpHost => "has a different jump host",
            _ when !planned.Groups.All(database.Groups.Contains) => "no longer allows the same groups",
            { CanWrite: false, AutoApproveReads: true } when !database.AutoApproveReads => "now requires approval for reads",
            { CanWrite: true, AllowPreviews: true } when !database.AllowPreviews => "no longer allows previews",
            { Jump: { } jump } when (DescribeMembership(jump.Name, inventory, environment)
                ?? DescribeConnection(jump, inventory, switchesUser: false)) is { } change => $"has a different route, because {change}",
            _ => null,
        };
    }

    private static string? Compare(string setting, string? planned, string? current) =>
        planned == current ? null : $"{setting} changed from {planned ?? "none"} to {current ?? "none"}";
}
