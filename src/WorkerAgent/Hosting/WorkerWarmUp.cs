using System.Buffers;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Loads the code that reads, checks and prepares a command on a host. It starts no process and writes nothing.</summary>
internal static class WorkerWarmUp
{
    internal static Task RunAsync(RedactionRules rules)
    {
        const string Name = SampleReadPlanner.Name;
        var plan = SampleReadPlanner.CreatePlan();
        var step = plan.Steps[0];
        var assignment = new AssignFrame
        {
            SessionId = new(1),
            AssignmentId = new("asg-1-1"),
            Attempt = 1,
            TenantId = new(Name),
            TicketId = Name,
            EnvironmentProfile = plan.EnvironmentProfile,
            WorkerRequirements = plan.Requirements,
            SandboxProfile = plan.SandboxProfile,
            RunbookSteps = plan.Steps,
        };
        var message = new ArrayBufferWriter<byte>();
        FrameCodec.WriteFrame(message, assignment);
        FrameCodec.ReadFrames(message.WrittenSpan, isBatch: false, problem => throw new InvalidDataException(problem));
        JournalLineCodec.Encode(new StartedRecord(new(assignment.AssignmentId, 1, 1, false)));
        WorkerPolicyChecker.FindPlanDenialReason(plan, PolicyData.Default);
        var nonce = ConnectorCallFactory.CreateNonce();
        StepConnectorRegistry.GetForStep(step).CreateLaunch(new(step, step.Command, step.Hosts[0], nonce));
        using var redactor = new Redactor(rules);
        using var secret = redactor.RegisterSecret(Name, Encoding.UTF8.GetBytes(nonce));
        redactor.MaskText($"{Name}\n");
        return Task.CompletedTask;
    }
}
