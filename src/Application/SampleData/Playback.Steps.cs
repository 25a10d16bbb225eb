using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.SampleData;

/// <summary>Simulates the frames that a worker would send for the steps of a sample session.</summary>
internal sealed partial class Playback
{
    private bool Carry(Run command)
    {
        var (key, step) = (command.Key, Current.Plan.Steps[command.Key.Step - 1]);
        var fails = run.FailsAt == key.Step && key is { Attempt: 1, IsRollback: false };
        var hosts = StepHostFold.Of(Current, step, key.IsRollback);
        var began = _now;
        var sequence = 0L;
        Wait(30, 200);
        Tell(new StepStartedFrame
        {
            SessionId = id,
            AssignmentId = key.Assignment,
            StepNumber = key.Step,
            Attempt = key.Attempt,
            IsRollback = key.IsRollback,
        });
        if (hosts.IsDefaultOrEmpty) Print(null, fails);
        else
        {
            // In a failing step, the last host that is started fails and the remaining hosts are skipped.
            var begun = fails ? hosts[..((hosts.Length + 1) / 2)] : hosts;
            foreach (var host in begun)
            {
                var isBad = fails && host == begun[^1];
                Print(host, isBad);
                var done = new HostProgress
                {
                    Host = host,
                    State = isBad ? StepState.Failed : StepState.Succeeded,
                    Outcome = isBad ? StepOutcome.Failed : StepOutcome.Succeeded,
                    Reason = isBad ? StepReason.ExitCode : null,
                    ExitCode = isBad ? 1 : 0,
                    ExecutionMs = random.Next(200, 4000),
                };
                Tell(Output("hosts", "") with { Hosts = [done] });
            }
        }

        return Tell(new StepResultFrame
        {
            SessionId = id,
            AssignmentId = key.Assignment,
            StepNumber = key.Step,
            Attempt = key.Attempt,
            IsRollback = key.IsRollback,
            Status = fails ? StepOutcome.Failed : StepOutcome.Succeeded,
            Reason = fails ? StepReason.ExitCode : null,
            ExitCode = fails ? 1 : key.IsRollback ? 0 : step.Expect.ExitCode,
            ExecutionMs = (long)(_now - began).TotalMilliseconds,
            SandboxProfile = step.SandboxProfile,
            LastStreamSeq = sequence,
            Outputs = fails || key.IsRollback || step.Outputs.IsDefaultOrEmpty || !hosts.IsDefaultOrEmpty ? default
                : [.. step.Outputs.Select(o => new NamedValue(o.Name, MadeUpOutput.ValueOf(o.Name)))],
        });

        void Print(string? host, bool isBad)
        {
            Wait(300, 9000);
            var text = MadeUpOutput.Of(key.IsRollback ? step.Rollback!.Command : step.Command, host, random);
            if (text.Length > 0) Tell(Output("stdout", text) with { Host = host });
            if (isBad) Tell(Output("stderr", MadeUpOutput.Error(random)) with { Host = host });
        }

        StepOutputFrame Output(string type, string text) => new()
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
}
