using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>Builds the shell code that selects bash or <c>sh</c> for a script with the <see cref="DefaultShell"/>.</summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
/// <param name="BashUse">The reason why the host must have bash, as a clause, or null if <c>sh</c> will do.</param>
internal sealed record AdHocShellScript(string? BashUse)
{
    /// <summary>The kernel's limit for one environment variable, less its name.</summary>
    public const int MaxScriptBytes = 131_000;

    private const string MissingBashMarker = "cavra-no-bash";

    /// <summary>Returns null unless the call runs a step's command or rollback, and one of them is an <see cref="AdHocScript"/>.</summary>
    public static AdHocShellScript? FromCall(ConnectorCall call)
    {
        // A command must not start if its rollback could not run.
        (string Name, StepCommand? Command)[] parts =
        [
            ("the command", call.Command),
            ("the rollback", call.Command == call.Step.Command ? call.Step.Rollback?.Command : null),
        ];
        AdHocShellScript? script = null;
        foreach (var (name, command) in parts)
        {
            if (command is null || !AdHocScript.HasHeader(command))
                continue;
            if (BashFeatureFinder.Find(command.Argv[0]) is { } feature)
                return new($"{name} uses `{feature}`");
            script = new(BashUse: null);
        }

        return script;
    }

    /// <summary>
    /// A variable keeps the script out of the process list and, unlike a here-document, needs no free disk space. Without <c>--norc</c>,
    /// bash reads <c>.bashrc</c> when it detects an SSH session.
    /// </summary>
    public static string BuildRunCommand(string quotedScript) => $"""
        cavra_script={quotedScript}
        if command -v bash >/dev/null 2>&1; then
        export cavra_script; exec bash --norc -euc 'eval "unset cavra_script; $cavra_script"'
        fi
        set -eu; eval "$cavra_script"
        """;

    /// <summary>Returns the arguments that run a script file on a worker.</summary>
    public ImmutableArray<string> ListWorkerArguments(string path)
    {
        var refusal = $"the worker has no bash, but {BashUse}. Nothing was run. Use POSIX syntax, or install bash on the worker";
        var fallback = BashUse is null ? "exec /bin/sh -eu \"$0\"" : $"echo {ShellQuoting.QuoteAlways(refusal)} >&2; exit 127";
        return ["/bin/sh", "-c", $"if command -v bash >/dev/null 2>&1; then exec bash --norc -eu \"$0\"; fi; {fallback}", path];
    }

    public static ConnectorFailure? DetectMissingBash(ConnectorCall call, ConnectorExitResult exit)
    {
        if (exit.CommandStarted || !exit.ConnectorOutput.Contains(MissingBashMarker, StringComparison.Ordinal))
            return null;
        if (FromCall(call)?.BashUse is not { } use)
            return null;
        return new(StepOutcome.NotRun, StepReason.ExpectationFailed,
            $"{call.Host!.Name} has no bash, but {use}. Nothing was run. Use POSIX syntax, or install bash on the host");
    }

    /// <summary>Builds shell code that exits before the command starts if bash is needed and missing.</summary>
    public string BuildCheck(string cleanup) => BashUse is null
        ? ""
        : $"command -v bash >/dev/null 2>&1 || {{ echo {MissingBashMarker} >&2; kill $cavra_watcher 2>/dev/null; {cleanup}exit 1; }}\n";
}
