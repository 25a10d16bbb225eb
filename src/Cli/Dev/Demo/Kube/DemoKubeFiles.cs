using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>The files of the demo cluster, in a folder that only its owner can read.</summary>
internal sealed record DemoKubeFiles(string Folder)
{
    /// <summary>The API server's self-signed certificate, which clients use as the CA.</summary>
    internal string Certificate => GetPath("api.crt");

    internal string Kubeconfig => GetPath("kubeconfig");

    internal string PidFile => GetPath("pid");

    /// <summary>Exists once the API server is ready and the sample objects are created.</summary>
    internal string ReadyFile => GetPath("ready");

    internal string GetPath(string name) => Path.Combine(Folder, name);

    internal string ReadAddress() => File.ReadAllText(GetPath("address"));

    internal string ReadToken() => File.ReadAllText(GetPath("tokens.csv")).Split(',')[0];

    /// <summary>Writes new keys, an administrator's token and a kubeconfig for an API server on this port.</summary>
    internal void Create(int port)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=cavra-demo-kube", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(1));
        using var accountsKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (address, token) = ($"https://127.0.0.1:{port}", RandomNumberGenerator.GetHexString(64, lowercase: true));
        File.WriteAllText(Certificate, certificate.ExportCertificatePem());
        File.WriteAllText(GetPath("api.key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(GetPath("accounts.key"), accountsKey.ExportECPrivateKeyPem());
        File.WriteAllText(GetPath("tokens.csv"), $"{token},cavra-demo,1,system:masters\n");
        File.WriteAllText(GetPath("address"), address);
        File.WriteAllText(Kubeconfig, $$$"""
            apiVersion: v1
            kind: Config
            current-context: demo
            clusters: [{name: demo, cluster: {server: "{{{address}}}", certificate-authority: api.crt}}]
            users: [{name: demo, user: {token: "{{{token}}}"}}]
            contexts: [{name: demo, context: {cluster: demo, user: demo, namespace: {{{DemoKubeControlPlane.Namespace}}} }}]

            """);
    }
}
