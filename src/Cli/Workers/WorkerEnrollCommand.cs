using System.Buffers.Text;
using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Workers;

/// <summary>
/// Implements <c>cavra worker enroll</c>, which issues a worker key and certificate using the encrypted copy of the worker CA in the data
/// directory. Anyone who can read the instance key can enroll a worker. An instance that uses an external CA must issue certificates from
/// that CA instead.
/// </summary>
internal static class WorkerEnrollCommand
{
    private const int MaxNameLength = WorkerCertificateAuthority.MaxWorkerIdLength;

    internal static Command Create(CliContext context)
    {
        var name = new Argument<string>("NAME") { Description = "Worker ID (letters, digits, dots, dashes and underscores)" };
        var folder = new Option<string>("--out")
        {
            Description = "Output directory for worker.key, worker.crt and ca.crt",
            Required = true,
            HelpName = "DIR",
        };
        var tenant = new Option<string?>("--tenant")
        {
            Description = "Tenant that the worker serves (default: the tenant of the token in CAVRA_TOKEN, or `demo` if there is none)",
            HelpName = "TENANT",
        };
        var force = new Option<bool>("--force") { Description = "Overwrite existing files" };
        var command = new Command(
            "enroll",
            "Create a private key and certificate for a worker\n"
                + "The certificate is signed by the certificate authority (CA) of the local development instance.") { name, folder, tenant, force };
        command.SetAction(parsed =>
        {
            var workerId = parsed.GetRequiredValue(name);
            if (!WorkerCertificateAuthority.IsValidWorkerId(workerId))
                throw new CliFailureException(
                    $"'{workerId}' is not a valid worker ID. Use 1 to {MaxNameLength} letters, digits, dots, dashes or underscores, starting with a "
                        + "letter or digit.",
                    ExitCodes.Usage
                );
            var target = Path.GetFullPath(parsed.GetRequiredValue(folder), context.CurrentDirectory);
            if (File.Exists(Path.Combine(target, "worker.key")) && !parsed.GetValue(force))
                throw new CliFailureException($"{target} already contains a worker key. Choose another directory or pass --force.", ExitCodes.Usage);
            var data = ApiConnectionSettings.FindDataDirectory(context);
            using var authority = LoadWorkerAuthority(data)
                ?? throw new CliFailureException(
                    $"{data.Root} has no worker CA. Start the server to create one. If the instance uses your own CA, issue the certificate from "
                        + "that CA."
                );
            var tenantId = parsed.GetValue(tenant) ?? ReadTenantClaim(context.GetVariable("CAVRA_TOKEN")) ?? "demo";
            authority.EnrollWorker(target, workerId, tenantId, context.Time.GetUtcNow(), File.ReadAllText(data.WorkerCaCertificateFile));
            context.Out.WriteLine(
                TerminalTextEscaper.EscapeLine(
                    $"enrolled {workerId} in the instance at {data.Root} for tenant {tenantId}: {target}/worker.key, worker.crt, ca.crt"));
            if (FormatConnectionHint(ApiConnectionSettings.FindDevFile(context)) is { } hint)
                context.Error.WriteLine(TerminalTextEscaper.EscapeLine(hint));
            return ExitCodes.Ok;
        });
        return command;
    }

    internal static WorkerCertificateAuthority? LoadWorkerAuthority(DataDirectory data)
    {
        // Earlier releases kept the CA directly in the data directory, without an encrypted copy.
        if (!File.Exists(data.SealedWorkerCaFile)) return WorkerCertificateAuthority.LoadLegacyCa(data);
        try
        {
            using var exported = SealedRowFile.ReadAndDecrypt(data.SealedWorkerCaFile, data.InstallationKeyPath);
            return WorkerCertificateAuthority.ImportWithPrivateKey(exported.GetSpan());
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            throw CliFailureException.WithCode("worker_ca_unavailable", $"cannot open the worker CA: {e.Message}");
        }
    }

    // Explains which URL to pass as the worker's `--api`. TLS accepts only the host names in the worker port's certificate.
    private static string? FormatConnectionHint(DevFile? devFile)
    {
        if (devFile is null || !Uri.TryCreate(devFile.Agent, UriKind.Absolute, out var workerUrl))
            return null;
        return devFile.AgentHosts is { Length: > 0 } hosts
            ? $"Start the worker with --api https://HOST:{workerUrl.Port}, where HOST is one of: {hosts.Replace(",", ", ", StringComparison.Ordinal)}. "
                + "To allow another hostname, set CAVRA_AGENT_TLS__NAMES."
            : "Workers on other machines cannot connect yet. Start the server with CAVRA_AGENT_ADDRESS=0.0.0.0, and set CAVRA_AGENT_TLS__NAMES to "
                + "the server's hostnames.";
    }

    // Reads the tenant claim without verifying the token. This is safe because it only supplies an option's default; access to the CA key
    // controls what can be signed.
    private static string? ReadTenantClaim(string? token)
    {
        if (token?.Split('.') is not [_, var claims, _])
            return null;
        try
        {
            var claim = JsonSerializer.Deserialize(Base64Url.DecodeFromChars(claims), WorkerJsonContext.Default.TenantClaim);
            return claim is { Tenant.Length: > 0 } ? claim.Tenant : null;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return null;
        }
    }
}
