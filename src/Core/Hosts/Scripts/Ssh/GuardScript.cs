using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>Builds the shell code of a lockout guard from the plan alone, so that a login certificate covers the rollback (ADR 41).</summary>
public static class GuardScript
{
    /// <summary>Tells the guard the exit code, which also starts its countdown.</summary>
    internal const string ReportExit = "echo $cavra_status 2>/dev/null >>\"$cavra_guard\"\n";

    private const string RequireEntry =
        """[ -e "$cavra_guard.$$" ] || { echo 'the lockout guard ended before the command could start' >&2; exit 1; }""";

    private const string LiveDirectory = "/run/cavra-guard";

    /// <summary>Creates the SSH step that performs one request of <c>guard.sh</c> as root.</summary>
    public static PlannedStep CreateStep(PlannedStep step, string runKey, PlannedHost host)
    {
        var program = FormatSettings(step, runKey, host) + HostScriptLibrary.Load("ssh-socket", "guard", "guard-service");
        var rollback = step.Rollback is { Automatic: false } ? BuildWrittenRollback(step) : HostChangeScript.BuildRevert(step, runKey, host);
        var script = $"program={ShellQuoting.QuoteAlways(program)}\nrollback={ShellQuoting.QuoteAlways(rollback)}\neval \"$program\"\nmain\nsay end";
        return HostChangeScript.CreateStep(step, runKey, host, isRollback: false) with
        {
            Command = new() { Argv = [script], Shell = true },
            Become = "root",
            Guard = null,
        };
    }

    /// <summary>Builds the code with which the command's shell has itself moved into the guard's service.</summary>
    internal static string BuildEntry(PlannedStep step) => $$"""
        cavra_guard={{LiveDirectory}}/step-{{step.Number}}.$(id -u)
        [ ! -e "$cavra_guard" ] || echo $$ >"$cavra_guard"
        while [ -e "$cavra_guard" ] && [ ! -e "$cavra_guard.$$" ]; do sleep 0.1; done
        {{(step.Guard is { IsOptional: true } ? "" : RequireEntry)}}

        """;

    private static string BuildWrittenRollback(PlannedStep step)
    {
        var command = step.Rollback!.Command.Edit is { } edit ? FileEditScript.Build(edit) : step.Rollback.Command;
        return RemoteScriptBuilder.BuildUnattended(PipelineCheckScript.AddChecks(step, command), step.WorkingDirectory);
    }

    private static string FormatSettings(PlannedStep step, string runKey, PlannedHost host)
    {
        var guard = step.Guard!;
        var isUndo = step.Undo is not null;
        var commandSeconds = isUndo ? Math.Max(step.TimeoutSeconds, HostChangeScript.MinRestoreTimeoutSeconds) : step.TimeoutSeconds;
        var rollbackUser = isUndo ? step.Become : step.Rollback!.Become;
        var usesSsh = isUndo ? guard.Activation is not null : step.HostChange?.Items.Any(AccessFiles.IsSshService) == true;
        List<(string Name, object? Value)> settings =
        [
            ("live", LiveDirectory),
            ("key", FormattableString.Invariant($"{runKey}-{host.Name}-{guard.Unit?.FirstStep ?? step.Number}")),
            ("step", step.Number),
            ("login_user", host.User),
            ("command_user", step.Become ?? host.User),
            ("rollback_user", rollbackUser ?? host.User),
            ("rollback_kind", step.Rollback is { Automatic: false } ? "written" : "auto"),
            ("command_seconds", commandSeconds),
            ("confirm_seconds", guard.TimeoutSeconds),
            ("rollback_seconds", step.Rollback?.TimeoutSeconds ?? commandSeconds),
            ("expected_code", step.Expect.ExitCode),
            ("activation", guard.Activation),
            ("uses_ssh", usesSsh ? "yes" : ""),
            ("hold_seconds", guard.Unit?.HoldSeconds ?? 0),
            ("is_undo", isUndo ? "yes" : ""),
        ];
        return string.Concat(settings.Select(each => $"{each.Name}={ShellQuoting.QuoteAlways(FormattableString.Invariant($"{each.Value}"))}\n"));
    }
}
