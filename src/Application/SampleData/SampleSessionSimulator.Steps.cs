using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.SampleData;

/// <summary>Simulates the frames that a worker would send for the steps of a sample session.</summary>
internal sealed partial class SampleSessionSimulator
{
    private bool SimulateStep(Run attempt)
    {
        var (key, step) = (attempt.Key, Current.Plan.Steps[attempt.Key.Step - 1]);
        var shouldFail = spec.FailingStep == key.Step && key is { Attempt: 1, IsRollback: false };
        var hosts = StepHostFold.SelectHostsForCommand(Current, step, key.IsRollback);
        var outputs = key.IsRollback ? default : SampleOutputGenerator.GenerateValues(step);
        var startedAt = _now;
        var sequence = 0L;
        AdvanceClock(30, 200);
        ApplyFrame(CreateStartedFrame(attempt));
        if (hosts.IsDefaultOrEmpty) EmitOutput(null, shouldFail);
        else
        {
            // In a failing step, the last host that is started fails and the remaining hosts are skipped.
            var startedHosts = shouldFail ? hosts[..((hosts.Length + 1) / 2)] : hosts;
            foreach (var host in startedHosts)
            {
                var isFailing = shouldFail && host == startedHosts[^1];
                EmitOutput(host, isFailing);
                var progress = CreateHostProgress(host, isFailing) with { Outputs = isFailing ? default : outputs };
                ApplyFrame(CreateOutputFrame("hosts", "") with { Hosts = [progress] });
            }
        }

        return ApplyFrame(CreateResultFrame(attempt, step, shouldFail) with
        {
            ExecutionMs = (long)(_now - startedAt).TotalMilliseconds,
            LastStreamSeq = sequence,
            Outputs = shouldFail || !hosts.IsDefaultOrEmpty ? default : outputs,
        });

        void EmitOutput(string? host, bool isFailing)
        {
            AdvanceClock(300, 9000);
            var text = GenerateOutput(step, key.IsRollback, host);
            if (text.Length > 0) ApplyFrame(CreateOutputFrame("stdout", text) with { Host = host });
            if (isFailing) ApplyFrame(CreateOutputFrame("stderr", SampleOutputGenerator.GenerateError(random)) with { Host = host });
        }

        StepOutputFrame CreateOutputFrame(string type, string text) => new()
        {
            SessionId = id,
            AssignmentId = key.Assignment,
            StepNumber = key.Step,
            Attempt = key.Attempt,
            IsRollback = key.IsRollback,
            StreamSeq = ++sequence,
            ChunkType = type,
            Data = text,
        };
    }

    private string GenerateOutput(PlannedStep step, bool isRollback, string? host)
    {
        var previewed = step.FindPreviewed(Current.Plan.Steps);
        return previewed is null
            ? SampleOutputGenerator.GenerateOutput(step, isRollback, host, random)
            : SampleOutputGenerator.GeneratePreview(previewed);
    }

    private StepStartedFrame CreateStartedFrame(Run attempt) => new()
    {
        SessionId = id,
        AssignmentId = attempt.Key.Assignment,
        StepNumber = attempt.Key.Step,
        Attempt = attempt.Key.Attempt,
        IsRollback = attempt.Key.IsRollback,
    };

    private HostProgress CreateHostProgress(string host, bool isFailing) => new()
    {
        Host = host,
        State = isFailing ? StepState.Failed : StepState.Succeeded,
        Outcome = isFailing ? StepOutcome.Failed : StepOutcome.Succeeded,
        Reason = isFailing ? StepReason.ExitCode : null,
        ExitCode = isFailing ? 1 : 0,
        ExecutionMs = random.Next(200, 4000),
    };

    private StepResultFrame CreateResultFrame(Run attempt, PlannedStep step, bool shouldFail)
    {
        var key = attempt.Key;
        return new()
        {
            SessionId = id,
            AssignmentId = key.Assignment,
            StepNumber = key.Step,
            Attempt = key.Attempt,
            IsRollback = key.IsRollback,
            Status = shouldFail ? StepOutcome.Failed : StepOutcome.Succeeded,
            Reason = shouldFail ? StepReason.ExitCode : null,
            ExitCode = shouldFail ? 1 : key.IsRollback ? 0 : step.Expect.ExitCode,
            SandboxProfile = step.SandboxProfile,
        };
    }
}
