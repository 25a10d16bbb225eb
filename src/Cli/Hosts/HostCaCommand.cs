using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Implements <c>cavra host ca</c>, which manages the SSH certificate authority and prints the <c>sshd_config</c> settings that hosts need
/// to trust it.
/// </summary>
internal static class HostCaCommand
{
    private const string KeyFile = "/etc/ssh/cavra_ca.pub";
    private const string PrincipalsFolder = "/etc/ssh/cavra_principals";

    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "ca",
            "Show Cavra's SSH certificate authority (CA) and how to configure sshd to trust it\nThe CA is created on first use.")
        {
            CreateRotationSubcommand(
                context,
                "rotate",
                "Create a new SSH certificate authority (CA)\n"
                    + "Cavra continues to sign SSH login certificates with the previous CA until you run `cavra host ca retire`.",
                call => call.Client.HostCa.Rotate.PostAsync(call.CancellationToken)),
            CreateRotationSubcommand(
                context,
                "retire",
                "Remove the previous SSH certificate authority (CA)\nRun this command after `cavra host ca rotate`, once all hosts trust the new CA.",
                call => call.Client.HostCa.Retire.PostAsync(call.CancellationToken)),
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var authority = await call.Client.HostCa.GetAsync(call.CancellationToken);
            if (authority.Keys.Count == 0) authority = await call.Client.HostCa.PostAsync(call.CancellationToken);
            return call.Printer.PrintResponse(authority, () => PrintSshdSetup(call, authority));
        });
    }

    private static Command CreateRotationSubcommand(
        CliContext context, string verb, string description, Func<ApiCommandContext, Task<HostCaAnswer>> send) =>
        new Command(verb, description).WithApiHandler(context, "admin", async call =>
        {
            var authority = await send(call);
            return call.Printer.PrintResponse(authority, () => PrintSshdSetup(call, authority));
        });

    private static void PrintSshdSetup(ApiCommandContext call, HostCaAnswer authority)
    {
        call.Printer.PrintLine($"# On each host, add the following to {KeyFile}:");
        foreach (var key in authority.Keys) call.Printer.PrintLine($"{key.PublicKey} cavra");
        call.Printer.PrintLine("# and in /etc/ssh/sshd_config:");
        call.Printer.PrintLine($"TrustedUserCAKeys {KeyFile}");
        call.Printer.PrintLine($"AuthorizedPrincipalsFile {PrincipalsFolder}/%u");
        call.Printer.PrintLine(
            $"# {PrincipalsFolder}/USER must contain one line, USER@HOST, using the names in the inventory. Without AuthorizedPrincipalsFile,");
        call.Printer.PrintLine("# a certificate for one host is also valid for this user on all other hosts.");
        if (authority.Keys.Count > 1)
            call.Printer.PrintStatus($"A CA rotation is in progress. When every host trusts both keys, run: {CliExecutable.Name} host ca retire");
    }
}
