using System.Security.Cryptography;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Orleans.Connections.Security;

namespace Cavra.Actors.Silo;

/// <summary>
/// Mutual TLS between the processes of a cluster: each shows a certificate of the cluster's own CA, and no other CA counts. Names are not compared,
/// for silos find each other by address, and addresses change; who has a certificate of this CA belongs to the cluster.
/// </summary>
internal sealed class ClusterCertificates
{
    /// <summary>The name that members send in the handshake. It selects the cluster certificate on a gateway and is never validated.</summary>
    internal const string ServerName = "cavra-cluster";

    private ClusterCertificates(CertificateFiles files) => Files = files;

    /// <summary>The files, which are read again when they are renewed.</summary>
    internal CertificateFiles Files { get; }

    /// <summary>Reads the files.</summary>
    /// <exception cref="SettingException">They do not hold what they should.</exception>
    internal static ClusterCertificates Load(ClusterTls files)
    {
        try
        {
            return new ClusterCertificates(new CertificateFiles(
                "cluster", files.Certificate, files.Key, files.Authority, TimeProvider.System, loaded =>
                loaded.Signed(loaded.Own, usage: null) ? null : $"{files.Certificate} has expired or is not signed by the CA in {files.Authority}"));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new SettingException(
                SettingTable.ClusterCertificate.Variable,
                $"({files.Certificate}, {files.Key}, {files.Authority}) cannot be used: {e.Message}"
            );
        }
    }

    /// <summary>Sets both directions.</summary>
    internal void Configure(TlsOptions options)
    {
        // A client of silos does not start without one here, though it is asked for by the selector below each time.
        options.LocalCertificate = Files.Current.Own;
        options.LocalServerCertificateSelector = (_, _) => Files.Current.Own;
        options.LocalClientCertificateSelector = (_, _, _, _, _) => Files.Current.Own;
        options.RemoteCertificateMode = RemoteCertificateMode.RequireCertificate;
        options.ClientCertificateMode = RemoteCertificateMode.RequireCertificate;
        options.RemoteCertificateValidation = (certificate, _, _) => Files.Current.Signed(certificate, usage: null);
        options.OnAuthenticateAsClient = static (_, authentication) => authentication.TargetHost = ServerName;
    }
}
