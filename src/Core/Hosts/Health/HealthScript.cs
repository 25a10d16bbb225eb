using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Health;

/// <summary>Builds the code that checks the services of a step with <see cref="PlannedStep.OnUnhealthy"/>.</summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
public static class HealthScript
{
    private const int MaxGraceSeconds = 60;

    /// <summary>Returns how long a running service may fail its checks before that counts.</summary>
    public static int GetGraceSeconds(PlannedStep step) => Math.Min(step.TimeoutSeconds / 2, MaxGraceSeconds);

    /// <summary>Creates the step that repeats only the command's health requests. Returns null if it has none that can run alone.</summary>
    public static PlannedStep? CreateCheckStep(PlannedStep step)
    {
        if (step.OnUnhealthy is null || CreateCheckCommand(step) is not { } command)
            return null;
        var terminal = step.Terminal is null ? null : step.Terminal with { Saves = [] };
        step = step with { Command = command, Terminal = terminal, ChecksPipelines = false };
        return step with { OnUnhealthy = null, HostChange = null, HostValues = default, Outputs = default };
    }

    internal static StepCommand? CreateCheckCommand(PlannedStep step)
    {
        var (text, parts) = CommandPartReader.Read(step.Command);
        var firstChange = parts.FindIndex(part => part.Kind == CommandPartKind.Change);
        var checks = parts.Skip(firstChange).Where(part => part is { Kind: CommandPartKind.HealthRequest, IsFallback: false }).ToList();
        if (checks.Count == 0)
            return null;
        var start = FindTypedText(text);
        var script = new StringBuilder(start == 0 ? AdHocScript.Header : text[..start]);
        foreach (var part in parts.Where(part => part.Start >= start && part.Start <= checks[^1].Start))
        {
            var code = text[part.Start..part.End];
            if (checks.Contains(part))
                script.Append("{ ").Append(code).Append("\n} || exit\n");
            else if (part is { Kind: CommandPartKind.Read, IsFallback: false } && new TypedLine(code).OnlySetsState)
                script.Append(code).Append('\n');
        }

        // Without the other parts, a request could mean something else.
        var repeated = CommandPartReader.Read(script.ToString(), FrozenSet<string>.Empty).Parts;
        var isRead = repeated.Count > 0 && repeated.TrueForAll(part => part.Kind != CommandPartKind.Change);
        return isRead ? new() { Argv = [script.ToString()], Shell = true } : null;
    }

    /// <summary>Under a requested rollback, the <c>health</c> request only checks containers again that were still starting.</summary>
    internal static bool AnswersRequest(PlannedStep step) =>
        step is { OnUnhealthy: not null } or { HostChange.HasContainers: true, Rollback.Automatic: true, IsDryRun: false };

    /// <summary>Returns the functions of the <c>health</c> request. They must follow those for containers.</summary>
    internal static string LoadRequest(PlannedStep step) => HostScriptLibrary.Load("health")
        + (step.HostChange!.HasContainers ? LoadJudge(step) : "") + (step.OnUnhealthy is null ? "defers_health=\n" : "");

    /// <summary>Returns the code that makes <c>up</c> wait by the same rules, or an empty string.</summary>
    internal static string LoadWait(PlannedStep step) =>
        step.OnUnhealthy is not null ? LoadJudge(step) + "await_health() { await_release \"$@\"; }\n" : "";

    private static string LoadJudge(PlannedStep step) =>
        FormattableString.Invariant($"health_grace={GetGraceSeconds(step)}\n") + HostScriptLibrary.Load("containers-health");

    private static int FindTypedText(string script)
    {
        if (!script.StartsWith(AdHocScript.Header, StringComparison.Ordinal))
            return 0;
        var marker = script.IndexOf(ScriptInputFormatter.PromptMarker, StringComparison.Ordinal);
        return marker < 0 ? AdHocScript.Header.Length : marker + ScriptInputFormatter.PromptMarker.Length;
    }
}
