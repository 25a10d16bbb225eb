using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The rules that <see cref="KubeClusterFieldDefinitions"/> refers to.</summary>
public static class KubeClusterValidator
{
    public const int MaxServerLength = 512;

    public const int MaxCertificateAuthorityLength = 16 * 1024;

    public const int MaxNamespaces = 100;

    internal const string NameRule = "lowercase letters, digits and '-'";

    internal static string? ValidateName(string name) => KubernetesCluster.IsValidName(name)
        ? null
        : $"must consist of at most {KubernetesCluster.MaxNameLength} {NameRule}, and cannot start or end with '-'";

    internal static string? ValidateServer(string url) =>
        IsValidServer(url) ? null : "must be an https:// URL without a user name, query or fragment, such as https://k8s.example.com:6443";

    internal static string? ValidateCertificateAuthority(string? pem) => pem is null || ContainsOnlyCertificates(pem)
        ? null
        : $"must contain only PEM certificates and have at most {MaxCertificateAuthorityLength} characters";

    internal static IEnumerable<string> ValidateNamespaces(KubernetesCluster cluster)
    {
        if (cluster.Namespaces.Length > MaxNamespaces)
            yield return $"must have at most {MaxNamespaces} entries";
        foreach (var name in cluster.Namespaces.Where(name => !KubernetesCluster.IsValidNamespace(name)))
            yield return DescribeInvalidNamespace(name);
    }

    internal static string? ValidateDefaultNamespace(KubernetesCluster cluster)
    {
        if (!KubernetesCluster.IsValidNamespace(cluster.DefaultNamespace))
            return DescribeInvalidNamespace(cluster.DefaultNamespace);
        return cluster.Namespaces.IsEmpty || cluster.Namespaces.Contains(cluster.DefaultNamespace)
            ? null
            : $"must be one of the allowed namespaces, but is {cluster.DefaultNamespace}";
    }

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
