using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Runbooks.Hosts;
using HostRecord = Cavra.Actors.Hosts.InventoryHost;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host scan</c>, which shows a host's SSH keys and saves them only after the user confirms.</summary>
internal static class HostScanCommand
{
    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Resource.CreateNameArgument();
        var yes = new Option<bool>("--yes", "-y") { Description = "Save the keys without prompting" };
        var command = new Command("scan", "Fetch a host's SSH keys, show their fingerprints and save them after confirmation") { name, yes };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var host = await call.Client.Hosts[call.GetValue(name)].GetAsync(call.CancellationToken);
            var keys = host.JumpHost.Length > 0
                ? await KnownHostKeyReader.FindAsync(context, SshLoginFiles.Default, host.Address, host.Port)
                : await ScanHostKeysAsync(context, host.Address, (int)host.Port);
            if (keys.Count == 0)
            {
                throw new CliFailureException(
                    $"{host.Name} is behind the jump host {host.JumpHost}. Log in to it once with ssh, and try again. Or run ssh-keyscan on "
                    + $"the jump host, and pass the keys to: {CliExecutable.Name} host edit {host.Name} --host-key KEY");
            }

            var stored = host.HostKeys.ToList();
            var isKnown = keys.Order(StringComparer.Ordinal).SequenceEqual(stored.Order(StringComparer.Ordinal));
            if (!call.Printer.IsJson) PrintKeyComparison(call, keys, stored);
            var shouldSave = !isKnown && (call.GetValue(yes) || await PromptToSaveKeysAsync(context, call, host.Name, stored.Count > 0));
            if (shouldSave) host = await call.Client.Hosts[host.Name].PutAsync(CreateUpdate(host, keys), call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(BuildJsonResult(host, keys, shouldSave));
            else call.Printer.PrintLine(shouldSave ?
                $"saved the keys for {host.Name}" : isKnown ? "these keys are already saved" : "nothing was saved");
            return shouldSave || isKnown ? ExitCodes.Ok : ExitCodes.Failed;
        });
    }

    /// <summary>Returns the host's keys, each as <c>TYPE BASE64</c>.</summary>
    /// <exception cref="CliFailureException">The host returned no keys.</exception>
    internal static async Task<IReadOnlyList<string>> ScanHostKeysAsync(CliContext context, string address, int port)
    {
        var scan = await new HostKeyScanner(FindScanProgram(context)).ScanAsync(address, port, context.CancellationToken);
        if (!scan.Keys.IsEmpty) return scan.Keys;
        if (scan.Outcome == ProgramOutcome.TimedOut)
            throw new CliFailureException($"{address} port {port} did not respond within {HostKeyScanner.ScanTimeout.TotalSeconds:0} s.");
        var reason = scan.Error ?? "Check that an SSH server is listening on that port.";
        throw new CliFailureException($"{address} port {port} returned no host key. {reason}");
    }

    private static string FindScanProgram(CliContext context) => ProgramFinder.Find(context, HostKeyScanner.ProgramName)
        ?? throw new CliFailureException($"{HostKeyScanner.ProgramName} was not found. Install the OpenSSH client (Debian: openssh-client).");

    private static void PrintKeyComparison(ApiCommandContext call, IReadOnlyList<string> keys, List<string> stored)
    {
        foreach (var key in keys) call.Printer.PrintLine($"{(stored.Contains(key) ? "stored" : "new   ")}  {FormatFingerprint(key)}");
        foreach (var key in stored.Except(keys, StringComparer.Ordinal)) call.Printer.PrintLine($"gone    {FormatFingerprint(key)}");
    }

    internal static string FormatFingerprint(string key) => $"{key.Split(' ')[0]} {HostRecord.ComputeKeyFingerprint(key)}";

    private static async Task<bool> PromptToSaveKeysAsync(CliContext context, ApiCommandContext call, string name, bool keysChanged)
    {
        if (!context.CanPrompt || call.Printer.IsJson)
            throw new CliFailureException("nothing was saved. Verify the fingerprints on the host, then rerun with --yes.", ExitCodes.Usage);
        if (keysChanged) await context.Out.WriteLineAsync("The keys differ from the saved keys. Another machine may be impersonating this host.");
        await context.Out.WriteLineAsync("To verify the fingerprints, run this on the host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub");
        await context.Out.WriteAsync($"Save these keys for {TerminalTextEscaper.EscapeLine(name)}? Type yes: ");
        await context.Out.FlushAsync();
        return (await context.In.ReadLineAsync(context.CancellationToken))?.Trim() == "yes";
    }

    // Sends the version that was read, so that a concurrent change is not overwritten.
    internal static HostRequest CreateUpdate(InventoryHost host, IReadOnlyList<string> keys)
    {
        var settings = TargetApiConverter.ReadValues(HostFieldDefinitions.Schema.WritableFields, ApiValue.From(host));
        var request = TargetApiConverter.CreateRequest<HostRequest>(settings);
        request.HostKeys = keys;
        request.Version = host.Version;
        return request;
    }

    private static ApiValue BuildJsonResult(InventoryHost host, IReadOnlyList<string> keys, bool isStored) => ApiValue.Serialize(
        new HostScanReport(host.Name, keys, [.. keys.Select(HostRecord.ComputeKeyFingerprint)], isStored),
        HostReportJsonContext.Default.HostScanReport);
}
