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
/// <c>cavra worker enroll</c>: a key and certificate for a worker, signed with the installation's worker CA, of which the data directory
/// has a sealed copy. Who can read the installation's key may enroll; an installation with a CA of its own enrolls there.
/// </summary>
internal static class WorkerEnroll
{
    private const int MaxNameLength = 64;

    internal static Command Create(CliContext context)
    {
        var name = new Argument<string>("NAME") { Description = "The worker's id: letters, digits, dots, dashes and underscores." };
        var folder = new Option<string>("--out")
        {
            Description = "Folder for worker.key, worker.crt and ca.crt.",
            Required = true,
            HelpName = "DIR",
        };
        var tenant = new Option<string?>("--tenant")
        {
            Description = "The tenant that it serves; that of CAVRA_TOKEN when not given, else demo.",
            HelpName = "TENANT",
        };
        var force = new Option<bool>("--force") { Description = "Replace the files that are there." };
        var command = new Command("enroll", "Make a key and certificate with which a worker joins (development CA).") { name, folder, tenant, force };
        command.SetAction(parsed =>
        {
            var worker = parsed.GetRequiredValue(name);
            if (!IsName(worker))
                throw new CliFailureException(
                    $"'{worker}' is no worker id: 1 to {MaxNameLength} letters, digits, dots, dashes and underscores, a letter or digit first.",
                    ExitCodes.Usage
                );
            var target = Path.GetFullPath(parsed.GetRequiredValue(folder), context.CurrentDirectory);
            if (File.Exists(Path.Combine(target, "worker.key")) && !parsed.GetValue(force))
                throw new CliFailureException($"{target} holds a worker's key already. Another folder, or --force.", ExitCodes.Usage);
            var data = ApiTarget.FindData(context);
            using var authority = Authority(data)
                ?? throw new CliFailureException(
                    $"{data.Root} has no worker CA. Its host writes it when it starts; an installation with a CA of its own enrolls there."
                );
            var serves = parsed.GetValue(tenant) ?? TenantOf(context.Variable("CAVRA_TOKEN")) ?? "demo";
            authority.Enroll(target, worker, serves, context.Time.GetUtcNow(), File.ReadAllText(data.WorkerAuthorityCertificate));
            context.Out.WriteLine(
                SafeText.Line($"{worker} may join the installation of {data.Root} for tenant {serves}: {target}/worker.key, worker.crt, ca.crt"));
            if (Way(ApiTarget.FindDevFile(context)) is { } way) context.Error.WriteLine(SafeText.Line(way));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static WorkerAuthority? Authority(DataDirectory data)
    {
        // An earlier release's host had the CA itself.
        if (!File.Exists(data.SealedWorkerAuthority)) return WorkerAuthority.Load(data);
        try
        {
            using var exported = SealedCopy.Open(data.SealedWorkerAuthority, data.InstallationKey);
            return WorkerAuthority.Import(exported.GetSpan());
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            throw new CliFailureException($"the worker CA cannot be opened: {e.Message}");
        }
    }

    // What the worker's --api has to be: its TLS accepts no other name than those of the port's certificate.
    private static string? Way(DevFile? running)
    {
        if (running is null || !Uri.TryCreate(running.Agent, UriKind.Absolute, out var agent)) return null;
        return running.AgentHosts is { Length: > 0 } hosts
            ? $"Start it with --api https://HOST:{agent.Port}, where HOST is one of: {hosts.Replace(",", ", ", StringComparison.Ordinal)}. " +
                "Another name: CAVRA_AGENT_TLS__NAMES."
            : "Workers of other machines cannot reach the agent port yet: start the orchestrator with CAVRA_AGENT_ADDRESS=0.0.0.0 (and " +
                "CAVRA_AGENT_TLS__NAMES for names of your own).";
    }

    private static bool IsName(string name) =>
        name.Length is > 0 and <= MaxNameLength
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    // Only the default of an option: the CA's key decides what may be signed, not this claim.
    private static string? TenantOf(string? token)
    {
        if (token?.Split('.') is not [_, var claims, _]) return null;
        try
        {
            using var document = JsonDocument.Parse(Base64Url.DecodeFromChars(claims));
            return document.RootElement.Text("tenant") is { Length: > 0 } tenant ? tenant : null;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return null;
        }
    }
}
