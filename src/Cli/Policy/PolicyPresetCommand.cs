using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.People;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy preset</c>, which shows the presets and switches between them.</summary>
internal static class PolicyPresetCommand
{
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
        var overview = await call.Client.Policy.Preset.GetAsync(call.CancellationToken);
        var option = overview.Presets.First(p => p.Name == name);
        if (option.Problem is { Length: > 0 } problem) throw new CliFailureException(problem, ExitCodes.Failed);
        if (!call.Printer.IsJson)
        {
            PrintOption(call.Printer, option, overview.Current);
            PrintWarnings(call.Printer, option.Warnings);
        }

        return option.Data;
    }

    /// <summary>Prints what a proposal's diff does not show: the meaning of a new preset, and the settings that become looser.</summary>
    internal static void PrintEffects(CliOutputPrinter printer, PolicyProposal proposal)
    {
        if (proposal.Preset is { Length: > 0 } name) printer.PrintStatus($"switches to the {name} preset:");
        foreach (var effect in proposal.Effects) printer.PrintStatus("  " + effect);
    }

    private static async Task<int> ShowPresetsAsync(ApiCommandContext call)
    {
        var overview = await call.Client.Policy.Preset.GetAsync(call.CancellationToken);
        if (call.Printer.TryPrintJson(overview)) return ExitCodes.Ok;
        var current = overview.Current;
        if (current.Length == 0) call.Printer.PrintLine("The active policy is a custom file without a preset.");
        foreach (var option in overview.Presets) PrintOption(call.Printer, option, current);
        call.Printer.PrintLine("Deny rules, requirements and two approvers for destructive steps apply under both.");
        foreach (var option in overview.Presets.Where(p => p.Name == current)) PrintWarnings(call.Printer, option.Warnings);
        call.Printer.PrintStatus($"to switch, run: {CliExecutable.Name} policy preset {(current == "team" ? "strict" : "team")}");
        return ExitCodes.Ok;
    }

    private static async Task<int> ChoosePresetAsync(ApiCommandContext call, string name, string? reason)
    {
        var choice = await call.Client.Policy.Preset.PostAsync(new PresetRequest { Preset = name, Reason = reason }, call.CancellationToken);
        if (call.Printer.TryPrintJson(choice)) return ExitCodes.Ok;
        var state = choice.State;
        if (state == "proposed") await WaitingProposalPrinter.PrintAsync(call, "policy", choice.Proposal.ProposalId);
        else call.Printer.PrintLine($"the {name} preset is {(state == "active" ? "now" : "already")} active");
        if (state == "active")
        {
            foreach (var effect in choice.Proposal.Effects) call.Printer.PrintWrapped(effect, "  ");
            var requirement = await SinglePersonDetector.IsActiveAsync(call) ? "your confirmation" : "a second admin";
            call.Printer.PrintStatus($"further policy changes need {requirement}");
        }

        PrintWarnings(call.Printer, choice.Warnings);
        return ExitCodes.Ok;
    }

    private static void PrintOption(CliOutputPrinter printer, PresetOption option, string current)
    {
        printer.PrintLine(option.Name + (option.Name == current ? " (active)" : ""));
        foreach (var sentence in option.Description) printer.PrintWrapped(sentence, "  ");
    }

    internal static void PrintWarnings(CliOutputPrinter printer, IEnumerable<string> warnings)
    {
        foreach (var warning in warnings) printer.PrintStatus("warning: " + warning);
    }
}
