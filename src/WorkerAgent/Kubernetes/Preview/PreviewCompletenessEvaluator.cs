using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Decides whether a successful preview may have skipped something. A script's exit code covers only its last command.</summary>
internal static class PreviewCompletenessEvaluator
{
    /// <param name="errorOutput">The end of the command's standard error.</param>
    internal static PreviewCompleteness Evaluate(StepCommand command, string errorOutput, bool hasFailedRequest)
    {
        if (hasFailedRequest || errorOutput.Split('\n').Any(line => !HarmlessLineRegex.IsMatch(line)))
            return PreviewCompleteness.HadErrors;
        return IsOneCall(command) ? PreviewCompleteness.Complete : PreviewCompleteness.Script;
    }

    internal static bool IsOneCall(StepCommand command) =>
        command.Shell ? SingleCallRegex.IsMatch(command.Argv[0].Trim()) : command.Argv[0] is "kubectl" or "oc" or "helm";

    // Warnings, log lines below the error level, empty results and the trace of `set -x`.
    private static BoundedRegex HarmlessLineRegex => field ??= new(
        @"^(?:\s*\z|(?i:warning)\b|[IW]\d{4} |level=(?:WARN|INFO) |No resources found|\++ )", limitMs: 2000);

    private static BoundedRegex SingleCallRegex => field ??= new(@"^(?:kubectl|oc|helm) [^;&|`(\n]*\z", limitMs: 2000);
}
