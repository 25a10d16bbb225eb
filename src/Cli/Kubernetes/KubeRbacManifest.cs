using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>The service account, roles and bindings that give Cavra access to a cluster.</summary>
internal sealed record KubeRbacManifest
{
    public const string Debug = "debug";

    private const string Webhooks = "webhooks";
    private const string RbacVersion = "apiVersion: rbac.authorization.k8s.io/v1";

    private const string AccountDocuments = """
        apiVersion: v1
        kind: Namespace
        metadata: {name: cavra-access}
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: cavra, namespace: cavra-access}
        automountServiceAccountToken: false
        ---
        # Kubernetes adds a token to this Secret. The token is valid until you delete the Secret. To print it:
        #   kubectl -n cavra-access get secret cavra-token -o jsonpath='{.data.token}' | base64 -d
        apiVersion: v1
        kind: Secret
        type: kubernetes.io/service-account-token
        metadata:
          name: cavra-token
          namespace: cavra-access
          annotations: {kubernetes.io/service-account.name: cavra}
        """;

    private const string ApiServiceRule = """
          # Aggregated APIs can ignore the dry-run flag, so Cavra checks whether an API is aggregated before a dry run.
          - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [get]}
        """;

    private const string ClusterReadRules = """
          - {apiGroups: [""], resources: [nodes, namespaces, persistentvolumes], verbs: [get, list, watch]}
          - {apiGroups: [storage.k8s.io], resources: [storageclasses, volumeattachments], verbs: [get, list, watch]}
          - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list, watch]}
          - {apiGroups: [metrics.k8s.io], resources: [nodes, pods], verbs: [get, list]}
        """;

    private const string NodeWriteRule = """
          # For cordon, uncordon and drain.
          - {apiGroups: [""], resources: [nodes], verbs: [patch, update]}
        """;

    private const string NamespaceReadRules = """
          # The types that the edit role cannot read. Helm reads a chart's roles, and Cavra looks for dependents before a deletion.
          - {apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [get, list, watch]}
          - {apiGroups: [""], resources: [podtemplates], verbs: [get, list, watch]}
          - {apiGroups: [storage.k8s.io], resources: [csistoragecapacities], verbs: [get, list, watch]}
          - {apiGroups: [resource.k8s.io], resources: [resourceclaims, resourceclaimtemplates], verbs: [get, list, watch]}
        """;

    /// <summary>The only namespaces to grant access in. Empty means the whole cluster.</summary>
    public ImmutableArray<string> Namespaces { get; init; } = [];

    public bool IsReadOnly { get; init; }

    /// <summary>Whether steps can change Roles and RoleBindings. Kubernetes lets them grant only permissions that they have.</summary>
    public bool ManagesRoles { get; init; }

    /// <summary>Whether the account only impersonates, and the impersonated group has the permissions.</summary>
    public bool Impersonates { get; init; }

    /// <summary>The only Cavra users that the account can impersonate. Empty means any user.</summary>
    public ImmutableArray<string> Users { get; init; } = [];

    /// <summary>Additional permissions beyond the built-in role: webhooks, debug containers and custom resources.</summary>
    public ImmutableArray<string> Extras { get; init; } = [];

    /// <summary>The service account to use, or null to create one.</summary>
    public (string Namespace, string Name)? ExistingAccount { get; init; }

    private string AccountSubject => ExistingAccount is var (space, name)
        ? $"{{kind: ServiceAccount, name: \"{name}\", namespace: \"{space}\"}}"
        : "{kind: ServiceAccount, name: cavra, namespace: cavra-access}";

    private string StepSubject => Impersonates
        ? $"{{apiGroup: rbac.authorization.k8s.io, kind: Group, name: \"{PlannedKubeCluster.ImpersonatedGroup}\"}}"
        : AccountSubject;

    public static bool IsValidExtra(string name) =>
        name is Debug or Webhooks || (name.Split('.') is [_, _, ..] parts && parts.All(KubernetesCluster.IsValidNamespace));

    public string ToYaml() => string.Join("\n---\n", ListDocuments()) + "\n";

    private IEnumerable<string> ListDocuments()
    {
        if (ExistingAccount is null)
            yield return AccountDocuments;
        // The role is part of the binding's name, because Kubernetes does not allow changing the role of an existing binding.
        var role = IsReadOnly ? "view" : ManagesRoles ? "admin" : "edit";
        foreach (var space in Namespaces.Cast<string?>().DefaultIfEmpty())
            yield return FormatBinding("cavra-" + role, role, space, StepSubject);
        if (!IsReadOnly)
        {
            yield return FormatRole("cavra-reader", NamespaceReadRules);
            foreach (var space in Namespaces.Cast<string?>().DefaultIfEmpty())
                yield return FormatBinding("cavra-reader", "cavra-reader", space, StepSubject);
        }

        string?[] rules = [ApiServiceRule, Namespaces.IsEmpty ? ClusterReadRules : null, Namespaces.IsEmpty && !IsReadOnly ? NodeWriteRule : null];
        yield return FormatRole("cavra-cluster", string.Join('\n', rules.OfType<string>()));
        yield return FormatBinding("cavra-cluster", "cavra-cluster", null, StepSubject);
        foreach (var extra in Extras)
        {
            // Each has its own role, so that a later manifest does not take it away. Webhooks belong to no namespace.
            yield return FormatRole("cavra-allow-" + extra, FormatExtraRule(extra));
            foreach (var space in (extra == Webhooks ? [] : Namespaces).Cast<string?>().DefaultIfEmpty())
                yield return FormatBinding("cavra-allow-" + extra, "cavra-allow-" + extra, space, StepSubject);
        }

        if (!Impersonates)
            yield break;
        yield return FormatRole("cavra-impersonator", FormatImpersonationRules());
        yield return FormatBinding("cavra-impersonator", "cavra-impersonator", null, AccountSubject);
    }

    private string FormatExtraRule(string extra)
    {
        var verbs = IsReadOnly ? "get, list, watch" : "get, list, watch, create, update, patch, delete, deletecollection";
        var (group, resources) = (extra, extra.Split('.', 2)) switch
        {
            (Debug, _) => ("", "pods/ephemeralcontainers"),
            (Webhooks, _) => ("admissionregistration.k8s.io", "mutatingwebhookconfigurations, validatingwebhookconfigurations"),
            (_, var parts) => (parts[1], $"\"{parts[0]}\", \"{parts[0]}/scale\""),
        };
        return $$"""  - {apiGroups: ["{{group}}"], resources: [{{resources}}], verbs: [{{(extra == Debug ? "patch, update" : verbs)}}]}""";
    }

    private string FormatImpersonationRules()
    {
        var names = Users.Select(user => $"\"{JsonEncodedText.Encode(PlannedKubeCluster.ImpersonatedUserPrefix + user)}\"");
        var userRule = Users.IsEmpty
            ? """
                # RBAC cannot match a prefix, so this rule covers every user, including administrators. Cavra impersonates only cavra:NAME,
                # but anyone who obtains the token can impersonate any user. To allow only specific users, use --user.
                - {apiGroups: [""], resources: [users], verbs: [impersonate]}
              """
            : $$"""  - {apiGroups: [""], resources: [users], resourceNames: [{{string.Join(", ", names)}}], verbs: [impersonate]}""";
        return $$"""
            {{userRule}}
              - {apiGroups: [""], resources: [groups], resourceNames: ["{{PlannedKubeCluster.ImpersonatedGroup}}"], verbs: [impersonate]}
              - apiGroups: [authentication.k8s.io]
                resources: [userextras/{{PlannedKubeCluster.RunExtraKey}}, userextras/{{PlannedKubeCluster.TicketExtraKey}}]
                verbs: [impersonate]
            """;
    }

    private static string FormatRole(string name, string rules) => $$"""
        {{RbacVersion}}
        kind: ClusterRole
        metadata: {name: {{name}}}
        rules:
        {{rules}}
        """;

    private static string FormatBinding(string name, string role, string? space, string subject) => $$"""
        {{RbacVersion}}
        kind: {{(space is null ? "ClusterRoleBinding" : "RoleBinding")}}
        metadata: {name: {{name}}{{(space is null ? "" : $", namespace: \"{space}\"")}}}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{role}}}
        subjects:
          - {{subject}}
        """;
}
