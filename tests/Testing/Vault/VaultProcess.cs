using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Testing.Vault;

/// <summary>
/// A <c>vault server</c> process with in-memory storage and TLS on loopback. Vault exits with the test process, even after a crash.
/// </summary>
public sealed class VaultProcess : IAsyncDisposable
{
    // When the test process dies, the background `read` reaches the end of standard input and kills Vault.
    private const string LaunchScript = """exec 3<&0; { read -r _ <&3; kill -9 $$; } & exec "$1" server -config=vault.hcl >vault.log 2>&1 </dev/null""";
    private const int MaxStartAttempts = 3;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private readonly Process _process;

    private VaultProcess(string folder, int port)
    {
        Address = new Uri($"https://127.0.0.1:{port}");
        File.WriteAllText(Path.Combine(folder, "vault.hcl"), $$"""
            disable_mlock = true
            disable_clustering = true
            api_addr = "https://127.0.0.1:{{port}}"
            storage "inmem" {}
            listener "tcp" {
              address       = "127.0.0.1:{{port}}"
              tls_cert_file = "vault.crt"
              tls_key_file  = "vault.key"
            }
            """);
        _process = Process.Start(new ProcessStartInfo("sh", ["-c", LaunchScript, "vault", ExecutablePath!])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            // The AWS auth method must never look for a region or for credentials on the network.
            Environment = { ["AWS_EC2_METADATA_DISABLED"] = "true", ["AWS_REGION"] = "eu-west-1" },
            UseShellExecute = false,
        })!;
    }

    /// <summary>
    /// The path of the Vault binary: <c>CAVRA_TEST_VAULT</c>, or the one that <c>deploy/packages/requirements</c> installed. Null if Vault
    /// is not installed.
    /// </summary>
    public static string? ExecutablePath { get; } = FindExecutable();

    /// <summary>Why Vault tests cannot run here, or null if they can.</summary>
    public static string? SkipReason => ExecutablePath is not null ? null
        : "Vault is not installed. ./cavra test --slow installs it if micromamba is on the PATH; or set CAVRA_TEST_VAULT to a vault program.";

    internal Uri Address { get; }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    /// <summary>Starts a sealed Vault and writes its CA certificate to <c>ca.crt</c> in the folder.</summary>
    internal static async Task<VaultProcess> StartAsync(string folder)
    {
        if (SkipReason is { } reason) throw new InvalidOperationException(reason + " Mark the test with [RealVaultFact].");
        WriteCertificates(folder);
        for (var attempt = 1; ; attempt++)
        {
            // Another process can take the free port first.
            var vault = new VaultProcess(folder, NginxServer.FindFreePort());
            var logFile = Path.Combine(folder, "vault.log");
            if (await vault.WaitForStartAsync(logFile)) return vault;
            await vault.DisposeAsync();
            if (attempt == MaxStartAttempts) throw new InvalidOperationException("Vault did not start: " + await File.ReadAllTextAsync(logFile));
            File.Delete(logFile);
        }
    }

    private static string? FindExecutable()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_TEST_VAULT") is { Length: > 0 } configuredPath) return Path.GetFullPath(configuredPath);
        const string versionPrefix = "vault_version=";
        var requirements = File.ReadLines(Path.Combine(WorkingCopy.Root, "deploy/packages/requirements"));
        var version = requirements.Single(line => line.StartsWith(versionPrefix, StringComparison.Ordinal))[versionPrefix.Length..];
        var cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } xdgCacheHome
            ? xdgCacheHome
            : Environment.GetEnvironmentVariable("HOME") + "/.cache";
        var folder = Path.Combine(cache, "cavra", "vault-" + version);
        return File.Exists(Path.Combine(folder, "installed")) ? Path.Combine(folder, "bin", "vault") : null;
    }

    private static void WriteCertificates(string folder)
    {
        var (notBefore, notAfter) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest("CN=test-vault-ca", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var ca = caRequest.CreateSelfSigned(notBefore, notAfter);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=vault", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(ca, notBefore, notAfter, [1]);
        File.WriteAllText(Path.Combine(folder, "ca.crt"), ca.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, "vault.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, "vault.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<bool> WaitForStartAsync(string logFile)
    {
        try
        {
            await new Poller(StartTimeout, TimeSpan.FromMilliseconds(50)).UntilAsync(async () => _process.HasExited
                || (File.Exists(logFile) && (await File.ReadAllTextAsync(logFile)).Contains("Vault server started", StringComparison.Ordinal)));
            return !_process.HasExited;
        }
        catch (TimeoutException)
        {
            // The caller tries another port, and reports Vault's log after the last attempt.
            return false;
        }
    }
}
