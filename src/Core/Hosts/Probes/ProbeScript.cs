using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Checkouts;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Probes;

/// <summary>
/// Builds the script that lists a command's matches, and the one that runs the command on the approved matches only. The worker and the server
/// that signs its login certificate build the same text.
/// </summary>
public static class ProbeScript
{
    /// <summary>Holds one line with the positions of the limited calls, and then a position and a key on each line.</summary>
    public const string ApprovedVariable = "CAVRA_APPROVED";

    /// <inheritdoc cref="ProbeCall.IsCheckedBeforeRun"/>
    public static bool IsCheckedBeforeRun(PlannedStep step) =>
        step.HostChange?.Probe is { } probe && HostCommandAnalyzer.ReadMatches(probe).Calls.Any(call => call.IsCheckedBeforeRun);

    /// <summary>Creates the SSH step that lists the matches. It gets none of the step's credentials.</summary>
    public static PlannedStep CreateListStep(PlannedStep step)
    {
        var probe = step.HostChange!.Probe!;
        var calls = HostCommandAnalyzer.ReadMatches(probe).Calls;
        var script = new StringBuilder("set +eux\nexec 2>/dev/null\n").Append(FormatLibrary(calls, step));
        foreach (var (index, call) in calls.Index())
        {
            // Asking first keeps a refused shell out of the host's security log.
            var check = call.Site.BecomeProgram == "sudo" ? $"sudo -n -l -u {call.Site.Account} /bin/sh >/dev/null && " : "";
            script.Append(CultureInfo.InvariantCulture, $"printf 'call\\t{index}\\n'\n");
            script.Append(CultureInfo.InvariantCulture, $"({call.Site.EnterDirectory}{check}{FormatCall(index, call, "list")}) && echo listed\n");
        }

        var listing = step with { Become = probe.Become, Credentials = [], Outputs = default, Expect = new(0, null) };
        return ReplaceCommand(listing, script.Append("exit 0\n").ToString());
    }

    /// <summary>Creates the step whose limited calls go to Cavra's functions. The rest of its command is unchanged.</summary>
    public static PlannedStep CreateLimitedStep(PlannedStep step)
    {
        var command = HostCommandAnalyzer.ReadMatches(step.HostChange!.Probe!);
        var limited = command.Calls.Index().Where(entry => entry.Item.Enforcement == MatchEnforcement.Limited).ToList();
        var functions = new StringBuilder(FormatLibrary(limited.Select(entry => entry.Item), step));
        var text = command.Text;
        foreach (var (index, call) in limited.OrderByDescending(entry => entry.Item.Site.Start))
        {
            functions.Append(CultureInfo.InvariantCulture,
                $"cavra_call_{index}() (set +x; if cavra_is_limited {index}; then {FormatCall(index, call, "limit")}; else \"$@\"; fi)\n");
            text = text.Insert(call.Site.Start!.Value, FormattableString.Invariant($"cavra_call_{index} "));
        }

        text = PullCheckScript.AddChecks(text, script => ValueReportScript.AddReports(step, ProgressMarkScript.AddMarks(step, script)));
        text = PromptHooks.AddCalls(step, PipelineCheckScript.AddChecks(step, text));
        if (step.Terminal is { Line: null, Saves: { IsEmpty: false } saves })
            text = ShellCaptureScript.AddNestedSnapshots(text, saves);
        return ReplaceCommand(step, functions.Append(text).ToString());
    }

    private static string FormatLibrary(IEnumerable<ProbeCall> calls, PlannedStep step)
    {
        var shared = calls.Select(call => call.SharedScript).OfType<string>();
        var names = calls.Select(call => call.Script).Concat(shared).Prepend("probe").Distinct(StringComparer.Ordinal);
        var library = FormattableString.Invariant($"max_entries={MatchList.MaxEntries}\n") + HostScriptLibrary.Load(names);
        if (calls.Any(call => call.UsesDocker))
            library += ContainerItems.LoadLibrary(step.TimeoutSeconds) + HealthScript.LoadWait(step);
        return $"cavra_library={ShellQuoting.QuoteAlways(library)}\n{HostScriptLibrary.Load("probe-send")}";
    }

    private static string FormatCall(int index, ProbeCall call, string verb)
    {
        var line = string.Join(' ', call.Arguments.Select(word => word.Code).Prepend($"{verb}_{call.Function}"));
        if (call.Mode is { } mode)
            line = $"with_mode {ShellQuoting.QuoteAlways(mode)} {line}";
        // Variables can make a program run other code, so they are passed on only after the approval.
        var options = call.Site.KeepsEnvironment && verb == "limit" ? "-n -E" : "-n";
        var shell = call.Site.BecomeProgram is { } program ? $"{program} {options} -u {call.Site.Account} /bin/sh -s" : "/bin/sh -s";
        return call.IsExpandedAsAccount
            ? FormattableString.Invariant($"cavra_send {index} {ShellQuoting.QuoteAlways(call.Site.EnterInnerDirectory + line)} | {shell}")
            : FormattableString.Invariant($"cavra_send {index} '\"$@\"' | {shell} -- {line}");
    }

    /// <summary>
    /// Runs the script in the command's own shell, because shells expand wildcards differently. The approved keys are too long for the
    /// environment, and the disk may be full, so they pass through a pipe.
    /// </summary>
    private static PlannedStep ReplaceCommand(PlannedStep step, string script)
    {
        var launcher = $"""
            cavra_approved=${ApprovedVariable}
            unset {ApprovedVariable}
            cavra_script={ShellQuoting.QuoteAlways(script)}
            export cavra_script
            {SelectShell(step.HostChange!.Probe!.Command)}
            printf '%s\n' "$cavra_approved" | "$@" -c 'eval "unset cavra_script; $cavra_script"'
            """;
        return step with
        {
            Command = new() { Argv = [launcher], Shell = true },
            Credentials = step.Credentials.Add(new("", ApprovedVariable, 0)),
            Template = null,
            HostValues = default,
            EnforceReadOnly = false,
        };
    }

    private static string SelectShell(StepCommand command)
    {
        if (!command.Shell || ShebangInterpreter.FromScript(command.Argv[0]) is not { } interpreter)
            return "set -- /bin/sh";
        if (AdHocScript.HasHeader(command) && BashFeatureFinder.Find(command.Argv[0]) is null)
            return "if command -v bash >/dev/null 2>&1; then set -- bash --norc; else set -- /bin/sh; fi";
        var program = interpreter.Argv.TakeWhile(word => !word.StartsWith('-')).ToList();
        string[] options = interpreter.Program == "bash" ? ["--norc"] : [];
        return "set -- " + string.Join(' ', program.Concat(options).Concat(interpreter.Argv.Skip(program.Count)).Select(ShellQuoting.QuoteAlways));
    }
}
