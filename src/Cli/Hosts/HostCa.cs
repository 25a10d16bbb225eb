using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Implements <c>cavra host ca</c>, which manages the SSH certificate authority and prints the <c>sshd_config</c> settings that hosts need
/// to trust it.
/// </summary>
internal static class HostCa
{
    private const string Path = "/api/v1/host-ca";
    private const string KeyFile = "/etc/ssh/cavra_ca.pub";
    private const string PrincipalsFolder = "/etc/ssh/cavra_principals";

    internal static Command Create(CliContext context)
    {
        var command = new Command("ca", "Show the SSH certificate authority (CA) and the sshd settings to trust it\nThe CA is created on first use.")
        {
            Change(context, "rotate", "Create a new SSH CA; the previous CA keeps signing until you retire it"),
            Change(context, "retire", "Remove the previous SSH CA after all hosts trust the new one"),
        };
        return command.Acting(context, "admin", async call =>
        {
            var shown = await call.Api.GetAsync(Path, call.Stop);
            if (!shown.Items("keys").Any()) shown = await Post(call, Path);
            Print(call, shown);
            return ExitCodes.Ok;
        });
    }

    private static Command Change(CliContext context, string verb, string description) =>
        new Command(verb, description).Acting(context, "admin", async call =>
        {
            Print(call, await Post(call, $"{Path}/{verb}"));
            return ExitCodes.Ok;
        });

    private static Task<JsonElement> Post(ApiCall call, string path) => call.Api.PostAsync(path, _ => { }, null, call.Stop);

    private static void Print(ApiCall call, JsonElement answer)
    {
        if (call.Printer.Json)
        {
            call.Printer.Document(answer);
            return;
        }

        call.Printer.Line($"# On each host, {KeyFile}:");
        foreach (var key in answer.Items("keys")) call.Printer.Line($"{key.Text("public_key")} cavra");
        call.Printer.Line("# and in /etc/ssh/sshd_config:");
        call.Printer.Line($"TrustedUserCAKeys {KeyFile}");
        call.Printer.Line($"AuthorizedPrincipalsFile {PrincipalsFolder}/%u");
        call.Printer.Line(
            $"# {PrincipalsFolder}/USER must contain one line, USER@HOST, using the names in the inventory. Without AuthorizedPrincipalsFile,");
        call.Printer.Line("# a certificate for one host is also valid for this user on all other hosts.");
        if (answer.Items("keys").Count() > 1)
            call.Printer.Remark($"A CA rotation is in progress. When every host trusts both keys, run: {ThisCommand.Name} host ca retire");
    }
}
