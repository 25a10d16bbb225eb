using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts.Copying;

/// <summary>Ends an AI agent's download of credentials before anyone is asked. The transfer checks again, so an incomplete check passes.</summary>
internal static class AgentDownloadVerdict
{
    internal static StepExecutionResult Create(FileCopy copy, bool hasCredentials)
    {
        if (!hasCredentials)
            return new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };
        var refusal = CredentialGuardScript.FormatRefusal(copy.Path);
        return StepExecutionResult.CreateNotRun(StepReason.ExpectationFailed, refusal) with { Findings = new() { Refusal = refusal } };
    }
}
