using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Implements <c>cavra host ca</c>, which manages the SSH certificate authority and prints the <c>sshd_config</c> settings that hosts need
/// to trust it.
/// </summary>
internal static class HostCaCommand
{
    private const string ApiPath = "/api/v1/host-ca";
    private const string KeyFile = "/etc/ssh/cavra_ca.pub";
    private const string PrincipalsFolder = "/etc/ssh/cavra_principals";

    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "ca",
            "Show Cavra's SSH certificate authority (CA) and how to configure sshd to trust it\nThe CA is created on first use.")
        {
            CreateRotationSubcommand(context, "rotate", "Create a new SSH certificate authority (CA)\n"
                + "Cavra continues to sign SSH login certificates with the previous CA until you run `cavra host ca retire`."),
            CreateRotationSubcommand(context, "retire", "Remove the previous SSH certificate authority (CA)\n"
                + "Run this command after `cavra host ca rotate`, once all hosts trust the new CA."),
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var response = await call.Api.GetAsync(ApiPath, call.CancellationToken);
            if (!response.GetItems("keys").Any()) response = await PostEmptyBodyAsync(call, ApiPath);
            PrintSshdSetup(call, response);
            return ExitCodes.Ok;
        });
    }

    private static Command CreateRotationSubcommand(CliContext context, string verb, string description) =>
        new Command(verb, description).WithApiHandler(context, "admin", async call =>
        {
            PrintSshdSetup(call, await PostEmptyBodyAsync(call, $"{ApiPath}/{verb}"));
            return ExitCodes.Ok;
        });

    private static Task<JsonElement> PostEmptyBodyAsync(ApiCommandContext call, string path) =>
        call.Api.PostAsync(path, _ => { }, null, call.CancellationToken);

    private static void PrintSshdSetup(ApiCommandContext call, JsonElement response)
    {
        if (call.Printer.IsJson)
        {
            call.Printer.PrintJson(response);
            return;
        }

        call.Printer.PrintLine($"# On each host, add the following to {KeyFile}:");
        foreach (var key in response.GetItems("keys")) call.Printer.PrintLine($"{key.GetText("public_key")} cavra");
        call.Printer.PrintLine("# and in /etc/ssh/sshd_config:");
        call.Printer.PrintLine($"TrustedUserCAKeys {KeyFile}");
        call.Printer.PrintLine($"AuthorizedPrincipalsFile {PrincipalsFolder}/%u");
        call.Printer.PrintLine(
            $"# {PrincipalsFolder}/USER must contain one line, USER@HOST, using the names in the inventory. Without AuthorizedPrincipalsFile,");
        call.Printer.PrintLine("# a certificate for one host is also valid for this user on all other hosts.");
        if (response.GetItems("keys").Count() > 1)
            call.Printer.PrintStatus($"A CA rotation is in progress. When every host trusts both keys, run: {CliExecutable.Name} host ca retire");
    }
}
