using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

public sealed class SessionOnWorkerTests : AgentFixture
{
    /// <summary>An approval can take hours. A worker that is killed and restarted in the meantime must still know the assignment.</summary>
    [Fact]
    public async Task FirstStepNeedsAPerson_AssignmentIsOnDiskBeforeAnybodyIsAsked()
    {
        await Start();
        var step = StandIn.Step(1, "true");
        // The first assignment waits for the sandbox self-test, so it would be on disk in time anyway. Check the second one.
        await Orchestrator.Assign(StandIn.Assignment(1, step));
        await Orchestrator.Assign(StandIn.Assignment(2, step with { Decision = step.Decision with { Verdict = Verdict.RequireApproval } }));

        // Read the journal immediately, bypassing the worker's lock on the file.
        using var journal = FileDescriptorHelper.OpenFile(Path.Combine(Folder, "data", "journal"), 0);
        var content = new byte[64 * 1024];
        Encoding.UTF8.GetString(content, 0, RandomAccess.Read(journal, content, 0)).ShouldContain("asg-2-1");
    }

    [Fact]
    public async Task Session_FromAssignmentToEnd_IsCarriedOut()
    {
        await Start();
        Orchestrator.Registration!.Sandbox.ShouldContain("dev-flex");
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo one >note; echo done"), StandIn.Step(2, "cat note; exit 4"));
        var preflight = await Orchestrator.Assign(assignment);
        preflight.Ok.ShouldBeTrue(string.Join('\n', preflight.Checks));
        preflight.Checks.Select(check => check.Name).ShouldContain("sandbox.seccomp");

        await Orchestrator.Send(StandIn.Command(assignment, 1));
        (await Orchestrator.Next<StepStartedFrame>()).StepNumber.ShouldBe(1);
        var first = await Orchestrator.Next<StepResultFrame>();
        (first.Status, first.ExitCode, first.Stdout, first.LastStreamSeq).ShouldBe((StepOutcome.Succeeded, 0, "done\n", 1));
        first.IdempotencyKey.ShouldBe(StandIn.Command(assignment, 1).IdempotencyKey);
        Orchestrator.Output(StandIn.Command(assignment, 1)).ShouldBe("done\n");

        await Orchestrator.Send(StandIn.Command(assignment, 2));
        var second = await Orchestrator.Next<StepResultFrame>();
        (second.Status, second.Reason, second.ExitCode, second.Stdout).ShouldBe((StepOutcome.Failed, StepReason.ExitCode, 4, "one\n"));

        await Orchestrator.Send(StandIn.Cancel(assignment, "completed"));
        await Orchestrator.Next<AckFrame>();
        await AwaitLoad(0);
        Directory.Exists(WorkFolder(1)).ShouldBeFalse();
    }

    /// <summary>The step can read the approved file but cannot modify it. Content with a different digest never reaches the step.</summary>
    [Fact]
    public async Task Step_WithAnInputFile_FindsItWhereItsCommandSays()
    {
        await Start();
        var content = Encoding.UTF8.GetBytes("worker_processes 2;\n");
        var file = new InputFile("conf", "nginx.conf", content.Length, Convert.ToHexStringLower(SHA256.HashData(content)));
        var forged = file with { Input = "other", Sha256 = new string('a', 64) };
        (Orchestrator.Files[file.Sha256], Orchestrator.Files[forged.Sha256]) = (content, content);
        var step = StandIn.Step(1, $"cat {file.Path}; echo x >>{file.Path} || echo kept") with { Files = [file] };
        var assignment = StandIn.Assignment(1, step, step with { Number = 2, Files = [forged] });
        await Orchestrator.Assign(assignment);

        await Orchestrator.Send(StandIn.Command(assignment, 1));
        (await Orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("worker_processes 2;\nkept\n");

        await Orchestrator.Send(StandIn.Command(assignment, 2));
        var refused = await Orchestrator.Next<StepResultFrame>();
        (refused.Status, refused.Detail)
            .ShouldBe((StepOutcome.Failed, "cannot download the file nginx.conf: the downloaded content does not match the approved file"));
    }

    [Fact]
    public async Task Command_Repeated_RunsOnce()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo run >>note; wc -l <note"));
        await Orchestrator.Assign(assignment);
        foreach (var _ in Enumerable.Range(0, 3))
        {
            await Orchestrator.Send(StandIn.Command(assignment, 1));
            (await Orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("1\n");
        }
    }

    [Fact]
    public async Task Command_RepeatedWhileItRuns_RunsOnce()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo run >>note; while [ ! -e go ]; do sleep 0.05; done; wc -l <note"));
        await Orchestrator.Assign(assignment);
        foreach (var _ in Enumerable.Range(0, 3))
            await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepStartedFrame>();
        await File.WriteAllTextAsync(Path.Combine(WorkFolder(1), "go"), "");
        (await Orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("1\n");
        Orchestrator.All.OfType<StepStartedFrame>().Count().ShouldBe(1);
    }

    [Fact]
    public async Task Assignment_Repeated_IsAnsweredAgain()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "true"));
        await Orchestrator.Assign(assignment);
        (await Orchestrator.Assign(assignment)).Ok.ShouldBeTrue();
        // The worker has cached the plan, so the steps can be omitted.
        (
            await Orchestrator.Assign(StandIn.Assignment(2, StandIn.Step(1, "true")) with { PlanDigest = assignment.PlanDigest, RunbookSteps = [] })
        ).Ok.ShouldBeTrue();
        await Orchestrator.Send(StandIn.Assignment(3) with { PlanDigest = "never seen" });
        (await Orchestrator.Next<AssignmentAckFrame>()).Reason.ShouldBe("unknown_plan");
    }

    [Fact]
    public async Task Assignment_RepeatedToARestartedWorker_IsCheckedAndReportedAgain()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "true"));
        await Orchestrator.Assign(assignment);
        await Restart();
        (await Orchestrator.Assign(assignment)).Ok.ShouldBeTrue();
    }

    [Fact]
    public async Task WorkerFailsAtACommandByAFaultOfItsOwn_SessionHearsOfIt()
    {
        Digests = new FaultyDigest();
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo one"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        var result = await Orchestrator.Next<StepResultFrame>();
        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.SandboxError));
        result.Detail.ShouldNotBeNull().ShouldNotContain(FaultyDigest.Fault);
    }

    private sealed class FaultyDigest : IStepDigestCalculator
    {
        internal const string Fault = "a fault of the program";

        public string? ComputeDigest(AssignFrame assignment, PlannedStep step, bool isRollback) => throw new InvalidOperationException(Fault);
    }

    [Fact]
    public async Task A07_StaleAssignmentAndAttempt_AreRefused()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "true"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment with { AssignmentId = new("asg-1-7") }, 1) with { MessageId = "m-7" });
        var refused = await Orchestrator.Next<AckFrame>();
        (refused.MessageId, refused.Code).ShouldBe(("m-7", "stale_assignment"));
        (await Orchestrator.Next<StepResultFrame>()).Status.ShouldBe(StepOutcome.Unknown);
        await Orchestrator.Send(StandIn.Command(assignment, 1, attempt: 2));
        (await Orchestrator.Next<StepResultFrame>()).Attempt.ShouldBe(2);
        await Orchestrator.Send(StandIn.Command(assignment, 1, attempt: 1));
        (await Orchestrator.Next<AckFrame>()).Code.ShouldBe("stale_attempt");
        Orchestrator.All.OfType<StepStartedFrame>().Count().ShouldBe(1);
    }

    [Fact]
    public async Task C02_CommandThatIsNotThePlannedOne_DoesNotRun()
    {
        await Start();
        var assignment = StandIn.Assignment(1, [.. Enumerable.Range(1, 4).Select(number => StandIn.Step(number, "touch ran"))]);
        // This step is modified after its digest was computed, so only recomputing the digest detects the change.
        var changed = assignment.RunbookSteps[3] with { Command = new StepCommand { Argv = ["touch ran; id"], Shell = true } };
        await Orchestrator.Assign(assignment = assignment with { RunbookSteps = assignment.RunbookSteps.SetItem(3, changed) });
        CommandFrame[] wrong =
        [
            StandIn.Command(assignment, 1) with { Command = new StepCommand { Argv = ["touch other"], Shell = true } },
            StandIn.Command(assignment, 2) with { Digest = assignment.RunbookSteps[0].Digest },
            StandIn.Command(assignment, 3) with { IsRollback = true },
            StandIn.Command(assignment, 4),
        ];
        foreach (var command in wrong)
        {
            await Orchestrator.Send(command);
            var result = await Orchestrator.Next<StepResultFrame>();
            (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.DigestMismatch));
        }

        Directory.Exists(WorkFolder(1)).ShouldBeFalse();
        Orchestrator.All.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task C01_ApprovalOfAnotherAttempt_IsVoid()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "touch ran"));
        await Orchestrator.Assign(assignment);
        var step = assignment.RunbookSteps[0];
        var first = ApprovalBinding.ComputeToken(assignment.TenantId, assignment.SessionId, new("worker-1"), 1, 1, step.Digest, step.Decision.Revision);
        await Orchestrator.Send(StandIn.Command(assignment, 1) with { ApprovalToken = first });
        (await Orchestrator.Next<StepResultFrame>()).Status.ShouldBe(StepOutcome.Succeeded);
        await Orchestrator.Send(StandIn.Command(assignment, 1, attempt: 2) with { ApprovalToken = first });
        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.DigestMismatch);
    }

    [Fact]
    public async Task C02_ApprovalForAnotherWorker_IsVoid()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "touch ran"));
        await Orchestrator.Assign(assignment);
        var step = assignment.RunbookSteps[0];
        var other = ApprovalBinding.ComputeToken(assignment.TenantId, assignment.SessionId, new("worker-2"), 1, 1, step.Digest, step.Decision.Revision);
        await Orchestrator.Send(StandIn.Command(assignment, 1) with { ApprovalToken = other });
        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.DigestMismatch);
    }

    [Theory]
    [InlineData(ValidationMode.PerStep, false, StepReason.DigestMismatch)]
    [InlineData(ValidationMode.FinalOnly, true, StepReason.DigestMismatch)]
    [InlineData(ValidationMode.FinalOnly, false, null)]
    public async Task C02_CommandThatThePlanWantsApproved_WithoutAnApproval_DoesNotRun(ValidationMode mode, bool twoKey, StepReason? refused)
    {
        await Start();
        var step = StandIn.Step(1, "touch ran");
        var assignment = StandIn.Assignment(
            1,
            step with
            {
                Decision = step.Decision with { Verdict = Verdict.RequireApproval, TwoKey = twoKey },
            }
        ) with
        {
            ValidationMode = mode,
        };
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(refused);
    }

    [Fact]
    public async Task Preflight_WithAPathThatMayNotBeWritten_Fails()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "true"), StandIn.Step(2, "true") with { Writable = ["/etc"] }) with
        {
            WorkerRequirements = new WorkerRequirements { Capabilities = ["shell", "postgres"] },
        };
        var preflight = await Orchestrator.Assign(assignment);
        preflight.Ok.ShouldBeFalse();
        preflight.Checks.Where(check => !check.Ok).Select(check => check.Name).ShouldBe(["capabilities", "writable"]);
        await AwaitLoad(0);
    }

    [Fact]
    public async Task C08_CommandThatTheWorkersOwnPolicyDenies_DoesNotRun()
    {
        await Start();
        // The orchestrator allowed the command, but the worker evaluates its own policy.
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "rm -rf /"));
        var preflight = await Orchestrator.Assign(assignment);
        preflight.Checks.Where(check => !check.Ok).Select(check => check.Name).ShouldBe(["commands"]);
    }

    [Fact]
    public async Task Sessions_RunBesideEachOther()
    {
        await Start();
        var assignments = Enumerable.Range(1, 4).Select(session => StandIn.Assignment(session, StandIn.Step(1, "sleep 60"))).ToList();
        foreach (var assignment in assignments)
            await Orchestrator.Assign(assignment);
        foreach (var assignment in assignments)
            await Orchestrator.Send(StandIn.Command(assignment, 1));
        foreach (var _ in assignments)
            await Orchestrator.Next<StepStartedFrame>();
        foreach (var assignment in assignments)
            await Orchestrator.Send(StandIn.Cancel(assignment));
        foreach (var _ in assignments)
            (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
    }

    [Theory]
    [InlineData(true, "kept\n")]
    [InlineData(false, "")]
    public async Task SessionLeavesAndComesBack_FindsItsFilesOnlyIfItWasToKeepThem(bool keepFiles, string found)
    {
        await Start();
        var former = StandIn.Assignment(1, StandIn.Step(1, "echo kept >note"), StandIn.Step(2, "cat note || true"));
        await Orchestrator.Assign(former);
        await Orchestrator.Send(StandIn.Command(former, 1));
        await Orchestrator.Next<StepResultFrame>();
        await Orchestrator.Send(StandIn.Cancel(former) with { KeepFiles = keepFiles });
        var present = former with { AssignmentId = AssignmentId.ForSession(former.SessionId, 2), Attempt = 2 };
        await Orchestrator.Assign(present);
        await Orchestrator.Send(StandIn.Command(present, 2));
        await Orchestrator.Next<StepResultFrame>();
        Orchestrator.Output(StandIn.Command(present, 2)).ShouldStartWith(found);
        Orchestrator.Output(StandIn.Command(present, 2)).Contains("kept", StringComparison.Ordinal).ShouldBe(keepFiles);
    }

    [Fact]
    public async Task B09_Drain_FinishesWhatItHasAndLeaves()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "while [ ! -e go ]; do sleep 0.05; done"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepStartedFrame>();
        var draining = Agent!.DrainAsync(CancellationToken.None);
        Orchestrator.Drained.ShouldBeTrue();
        await Orchestrator.Send(StandIn.Assignment(2, StandIn.Step(1, "true")));
        (await Orchestrator.Next<AssignmentAckFrame>()).Reason.ShouldBe("draining");
        draining.IsCompleted.ShouldBeFalse();
        await File.WriteAllTextAsync(Path.Combine(WorkFolder(1), "go"), "");
        (await Orchestrator.Next<StepResultFrame>()).Status.ShouldBe(StepOutcome.Succeeded);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeFalse();
        await Orchestrator.Send(StandIn.Cancel(assignment, "completed"));
        await draining.WaitAsync(StandIn.Generous);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public async Task ResultThatTheOrchestratorCouldNotTakeYet_IsSentAgain()
    {
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo x"));
        await Orchestrator.Assign(assignment);
        Orchestrator.Acknowledges = false;
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        var first = await Orchestrator.Next<StepResultFrame>();
        await Orchestrator.Send(new AckFrame { MessageId = first.MessageId, Code = "out_of_order" });
        (await Orchestrator.Next<StepResultFrame>()).MessageId.ShouldBe(first.MessageId);
        Orchestrator.Output(StandIn.Command(assignment, 1)).ShouldBe("x\n");
    }
}
