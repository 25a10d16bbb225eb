using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Help;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook secret</c>, which replaces a webhook's secret.</summary>
internal static class HookSecretCommand
{
    internal static Command Create(CliContext context)
    {
        var name = HookCommands.Resource.CreateNameArgument();
        var file = new Option<string?>("--from")
        {
            Description = "File that contains a secret issued by the alert provider, such as PagerDuty. Use - to read from standard input. By "
                + "default, Cavra generates the secret.",
            HelpName = "FILE",
        };
        var command = new Command("secret", "Replace a webhook's secret and invalidate the old one") { name, file };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var providedSecret = call.GetValue(file) is { } path
                ? (await HookRequestBodyHelper.ReadInputFileAsync(context, path, call.CancellationToken)).Trim()
                : null;
            var saved = await call.Client.Hooks[call.GetValue(name)].Secret.PostAsync(
                new HookSecretRequest { Secret = providedSecret }, call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(saved);
            else call.Printer.PrintLine($"replaced the secret for {saved.Hook.Name}");
            PrintNewSecret(call, saved);
            return ExitCodes.Ok;
        });
    }

    /// <summary>Prints the webhook's secret if the response includes one and the output format is not JSON.</summary>
    internal static void PrintNewSecret(ApiCommandContext call, SavedHook saved)
    {
        if (call.Printer.IsJson || saved.Secret is not { Length: > 0 } secret)
            return;
        call.Printer.PrintLine($"secret       {secret}");
        call.Printer.PrintStatus(new ManualLinks(call.Context, call.Parsed).ReplacePaths(
            "The secret will not be shown again. To add it to your alert provider, see docs/guides/webhooks.md"));
    }
}
