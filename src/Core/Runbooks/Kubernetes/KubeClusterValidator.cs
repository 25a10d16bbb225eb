using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Credentials;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Validates the settings of a Kubernetes cluster in the inventory.</summary>
public static class KubeClusterValidator
{
    public const int MaxServerLength = 512;

    public const int MaxCertificateAuthorityLength = 16 * 1024;

    public const int MaxNamespaces = 100;

    internal const string NameRule = "lowercase letters, digits and '-'";

    /// <summary>Returns the validation errors by field, or an empty sequence if the cluster is valid.</summary>
    public static IEnumerable<(string Field, string Message)> Validate(KubernetesCluster cluster)
    {
        if (!KubernetesCluster.IsValidName(cluster.Name))
            yield return ("name", $"must consist of at most {KubernetesCluster.MaxNameLength} {NameRule}, and cannot start or end with '-'");
        if (!IsValidServer(cluster.Server))
            yield return ("server", "must be an https:// URL without a user name, query or fragment, such as https://k8s.example.com:6443");
        if (cluster.CertificateAuthority is { } authority && !ContainsOnlyCertificates(authority))
            yield return ("certificate_authority", $"must contain only PEM certificates and have at most {MaxCertificateAuthorityLength} characters");
        if (cluster.TlsServerName is { } serverName && Uri.CheckHostName(serverName) == UriHostNameType.Unknown)
            yield return ("tls_server_name", "must be a host name");
        if (cluster.Credential is { } credential && !Credential.IsValidId(credential))
            yield return ("credential", "must be a credential ID");
        if (cluster.Namespaces.Length > MaxNamespaces)
            yield return ("namespaces", $"must have at most {MaxNamespaces} entries");
        foreach (var name in cluster.Namespaces.Where(name => !KubernetesCluster.IsValidNamespace(name)))
            yield return ("namespaces", DescribeInvalidNamespace(name));
        if (!KubernetesCluster.IsValidNamespace(cluster.DefaultNamespace))
            yield return ("default_namespace", DescribeInvalidNamespace(cluster.DefaultNamespace));
        else if (!cluster.Namespaces.IsEmpty && !cluster.Namespaces.Contains(cluster.DefaultNamespace))
            yield return ("default_namespace", $"must be one of the allowed namespaces, but is {cluster.DefaultNamespace}");
        if (cluster.Labels.Count > InventoryHostValidator.MaxLabels)
            yield return ("labels", $"must have at most {InventoryHostValidator.MaxLabels} entries");
        foreach (var (key, value) in cluster.Labels)
        {
            if ((key == "name" ? "this key is reserved for the cluster's name" : InventoryHostValidator.ValidateLabel(key, value)) is { } problem)
                yield return ("labels", $"{HostSelector.SanitizeForMessage(key)}: {problem}");
        }
    }

    /// <summary>Returns the names of the fields that differ between two versions of a cluster.</summary>
    public static IEnumerable<string> ListChangedFields(KubernetesCluster before, KubernetesCluster after) => new (string Name, bool HasChanged)[]
    {
        ("environment", before.Environment != after.Environment),
        ("server", before.Server != after.Server),
        ("certificate_authority", before.CertificateAuthority != after.CertificateAuthority),
        ("tls_server_name", before.TlsServerName != after.TlsServerName),
        ("credential", before.Credential != after.Credential),
        ("default_namespace", before.DefaultNamespace != after.DefaultNamespace),
        ("namespaces", !before.Namespaces.SequenceEqual(after.Namespaces)),
        ("labels", !before.Labels.SequenceEqual(after.Labels)),
        ("allow_helm_secrets", before.AllowHelmSecrets != after.AllowHelmSecrets),
        ("impersonate", before.Impersonate != after.Impersonate),
    }.Where(field => field.HasChanged).Select(field => field.Name);

    internal static string DescribeInvalidNamespace(string name) =>
        $"'{HostSelector.SanitizeForMessage(name)}' is not a valid namespace name. Use at most 63 {NameRule}.";

    private static bool IsValidServer(string text) =>
        text.Length <= MaxServerLength && text.StartsWith("https://", StringComparison.Ordinal)
        && text.All(c => c is > ' ' and <= '~' and not ('?' or '#' or '@' or '\\'))
        && Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Host.Length > 0;

    // Every role can read this field, so it must not hold a private key that was pasted together with a certificate.
    private static bool ContainsOnlyCertificates(string pem)
    {
        if (pem.Length > MaxCertificateAuthorityLength || pem.Contains('\0', StringComparison.Ordinal))
            return false;
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
            return certificates.Count > 0 && certificates.Count == pem.AsSpan().Count("-----BEGIN ");
        }
        catch (CryptographicException)
        {
            return false;
        }
        finally
        {
            foreach (var certificate in certificates)
                certificate.Dispose();
        }
    }
}
