using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy preset</c>, which shows the presets and switches between them.</summary>
internal static class PolicyPresetCommand
{
    private const string PresetPath = "/api/v1/policy/preset";

    internal static readonly string[] Names = ["team", "strict"];

    internal static Command Create(CliContext context)
    {
        var preset = new Argument<string?>("PRESET") { Description = "team or strict. Omit it to compare them", Arity = ArgumentArity.ZeroOrOne };
        preset.AcceptOnlyFromAmong(Names);
        var reason = new Option<string?>("--reason", "-r") { Description = "Reason for the change", HelpName = "TEXT" };
        return new Command("preset", "Show or choose the preset that decides what needs approval") { preset, reason }
            .WithApiHandler(context, "admin", call => call.GetValue(preset) is { } name
                ? ChoosePresetAsync(call, name, call.GetValue(reason))
                : ShowPresetsAsync(call));
    }

    /// <summary>Returns the text that the active policy would have under a preset, and prints what the preset means.</summary>
    internal static async Task<string> GetSwitchedPolicyAsync(ApiCommandContext call, string name)
    {
        var overview = await call.Api.GetAsync(PresetPath, call.CancellationToken);
        var option = overview.GetItems("presets").First(p => p.GetText("name") == name);
        if (option.GetText("problem") is { Length: > 0 } problem) throw new CliFailureException(problem, ExitCodes.Failed);
        if (!call.Printer.IsJson)
        {
            PrintOption(call.Printer, option, overview.GetText("current"));
            PrintWarnings(call.Printer, option);
        }

        return option.GetText("data");
    }

    /// <summary>Prints what a proposal's preset means, if the proposal changes the preset.</summary>
    internal static void PrintPresetChange(CliOutputPrinter printer, JsonElement proposal)
    {
        if (proposal.GetText("preset") is not { Length: > 0 } name) return;
        printer.PrintStatus($"switches to the {name} preset:");
        foreach (var effect in proposal.GetItems("effects")) printer.PrintStatus("  " + effect.GetString());
    }

    private static async Task<int> ShowPresetsAsync(ApiCommandContext call)
    {
        var overview = await call.Api.GetAsync(PresetPath, call.CancellationToken);
        if (call.Printer.TryPrintJson(overview)) return ExitCodes.Ok;
        var current = overview.GetText("current");
        if (current.Length == 0) call.Printer.PrintLine("The active policy is a custom file without a preset.");
        foreach (var option in overview.GetItems("presets")) PrintOption(call.Printer, option, current);
        call.Printer.PrintLine("Deny rules, requirements and two approvers for destructive steps apply under both.");
        foreach (var option in overview.GetItems("presets").Where(p => p.GetText("name") == current)) PrintWarnings(call.Printer, option);
        call.Printer.PrintStatus($"to switch, run: {CliExecutable.Name} policy preset {(current == "team" ? "strict" : "team")}");
        return ExitCodes.Ok;
    }

    private static async Task<int> ChoosePresetAsync(ApiCommandContext call, string name, string? reason)
    {
        var choice = await call.Api.PostAsync(PresetPath, json =>
        {
            json.WriteString("preset", name);
            if (reason is not null) json.WriteString("reason", reason);
        }, null, call.CancellationToken);
        return call.Printer.PrintResponse(choice, () =>
        {
            var state = choice.GetText("state");
            if (state == "proposed") PolicyProposalCommands.PrintWaitingProposal(call.Printer, choice.GetText("proposal.proposal_id"));
            else call.Printer.PrintLine($"the {name} preset is {(state == "active" ? "now" : "already")} active");
            if (state == "active")
            {
                foreach (var effect in choice.GetItems("proposal.effects")) call.Printer.PrintWrapped(effect.GetString()!, "  ");
                call.Printer.PrintStatus("further policy changes need a second admin");
            }

            PrintWarnings(call.Printer, choice);
        });
    }

    private static void PrintOption(CliOutputPrinter printer, JsonElement option, string current)
    {
        printer.PrintLine(option.GetText("name") + (option.GetText("name") == current ? " (active)" : ""));
        foreach (var sentence in option.GetItems("description")) printer.PrintWrapped(sentence.GetString()!, "  ");
    }

    private static void PrintWarnings(CliOutputPrinter printer, JsonElement owner)
    {
        foreach (var warning in owner.GetItems("warnings")) printer.PrintStatus("warning: " + warning.GetString());
    }
}
