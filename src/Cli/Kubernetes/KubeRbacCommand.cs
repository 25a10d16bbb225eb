using System.CommandLine;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube rbac</c>, which prints a manifest and needs no server.</summary>
internal static class KubeRbacCommand
{
    internal static Command Create(CliContext context)
    {
        var namespaces = new Option<string[]>("--namespace")
        {
            Description = "Grant access only in this namespace (repeatable). By default, access covers all namespaces and the cluster's nodes.",
            HelpName = "NAME",
        };
        var readOnly = new Option<bool>("--read-only") { Description = "Grant only read access. Previews and dry runs will not work, because they need write access." };
        var manageRoles = new Option<bool>("--manage-roles") { Description = "Also allow changing Roles and RoleBindings, which many Helm charts contain" };
        var impersonate = new Option<bool>("--impersonate") { Description = "Grant the permissions required to impersonate users (needed if you add the cluster with --impersonate)" };
        var users = new Option<string[]>("--user")
        {
            Description = "With --impersonate, allow impersonating only this Cavra user (repeatable; default: any user)",
            HelpName = "NAME",
        };
        var account = new Option<string?>("--service-account")
        {
            Description = "Use an existing service account, such as a worker's, instead of creating a new account and token",
            HelpName = "NAMESPACE/NAME",
        };
        var extras = new Option<string[]>("--allow")
        {
            Description = "Also grant access to `webhooks`, `debug` containers, or a custom resource such as certificates.cert-manager.io (repeatable)",
            HelpName = "NAME",
        };
        var command = new Command("rbac", "Print the Kubernetes manifest that gives Cavra access to a cluster\nTo apply the manifest, pipe the output to `kubectl apply -f -`.")
        {
            namespaces, readOnly, manageRoles, impersonate, users, account, extras,
        };
        command.SetAction(parsed =>
        {
            var manifest = new KubeRbacManifest
            {
                Namespaces = [.. (parsed.GetValue(namespaces) ?? []).SelectMany(list => list.Split(',')).Distinct(StringComparer.Ordinal)],
                IsReadOnly = parsed.GetValue(readOnly),
                ManagesRoles = parsed.GetValue(manageRoles),
                Impersonates = parsed.GetValue(impersonate),
                Users = [.. parsed.GetValue(users) ?? []],
                Extras = [.. (parsed.GetValue(extras) ?? []).SelectMany(list => list.Split(',')).Distinct(StringComparer.Ordinal)],
                ExistingAccount = parsed.GetValue(account) is { } text ? ParseAccount(text) : null,
            };
            if (FindProblem(manifest) is { } problem)
                throw new CliFailureException(problem, ExitCodes.Usage);
            context.Out.Write(manifest.ToYaml());
            return ExitCodes.Ok;
        });
        return command;
    }

    private static string? FindProblem(KubeRbacManifest manifest)
    {
        if (manifest.Namespaces.FirstOrDefault(name => !KubernetesCluster.IsValidNamespace(name)) is { } invalid)
            return $"--namespace '{invalid}' is not a valid namespace name.";
        if (manifest.Extras.FirstOrDefault(name => !KubeRbacManifest.IsValidExtra(name)) is { } unknown)
            return $"--allow '{unknown}' must be webhooks, debug, or a resource's plural and group, such as certificates.cert-manager.io.";
        if (manifest is { Users.IsEmpty: false, Impersonates: false })
            return "--user requires --impersonate.";
        if (manifest.IsReadOnly && manifest.Extras.Contains(KubeRbacManifest.Debug))
            return "--allow debug cannot be combined with --read-only.";
        return manifest is { IsReadOnly: true, ManagesRoles: true } ? "--manage-roles cannot be combined with --read-only." : null;
    }

    private static (string Namespace, string Name) ParseAccount(string text) =>
        text.Split('/') is [var space, var name] && KubernetesCluster.IsValidNamespace(space)
        && name.Split('.').All(KubernetesCluster.IsValidNamespace)
            ? (space, name)
            : throw new CliFailureException($"--service-account '{text}' must have the format NAMESPACE/NAME, such as cavra/cavra-worker.", ExitCodes.Usage);
}
