using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

public sealed class WorkerRuntimeSessionTests : WorkerTestBase
{
    /// <summary>An approval can take hours. A worker that is killed and restarted in the meantime must still know the assignment.</summary>
    [Fact]
    public async Task Assign_FirstStepNeedsApproval_PersistsAssignmentBeforeReplying()
    {
        await StartWorkerAsync();
        var step = OrchestratorStandIn.CreateStep(1, "true");
        // The first assignment waits for the sandbox self-test, so it would be on disk in time anyway. Check the second one.
        await Orchestrator.AssignSessionAsync(OrchestratorStandIn.CreateAssignment(1, step));
        await Orchestrator.AssignSessionAsync(
            OrchestratorStandIn.CreateAssignment(2, step with { Decision = step.Decision with { Verdict = Verdict.RequireApproval } }));

        // Read the journal immediately, bypassing the worker's lock on the file.
        using var journal = FileDescriptorHelper.OpenFile(Path.Combine(Folder, "data", "journal"), 0);
        var content = new byte[64 * 1024];
        Encoding.UTF8.GetString(content, 0, RandomAccess.Read(journal, content, 0)).ShouldContain("asg-2-1");
    }

    [Fact]
    public async Task Session_AssignedThenCompleted_RunsStepsAndCleansUp()
    {
        await StartWorkerAsync();
        Orchestrator.Registration!.Sandbox.ShouldContain("dev-flex");
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo one >note; echo done"), OrchestratorStandIn.CreateStep(2, "cat note; exit 4"));
        var preflight = await Orchestrator.AssignSessionAsync(assignment);
        preflight.Ok.ShouldBeTrue(string.Join('\n', preflight.Checks));
        preflight.Checks.Select(check => check.Name).ShouldContain("sandbox.seccomp");

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        (await Orchestrator.WaitForFrameAsync<StepStartedFrame>()).StepNumber.ShouldBe(1);
        var first = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (first.Status, first.ExitCode, first.Stdout, first.LastStreamSeq).ShouldBe((StepOutcome.Succeeded, 0, "done\n", 1));
        first.IdempotencyKey.ShouldBe(OrchestratorStandIn.CreateCommand(assignment, 1).IdempotencyKey);
        Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(assignment, 1)).ShouldBe("done\n");

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));
        var second = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (second.Status, second.Reason, second.ExitCode, second.Stdout).ShouldBe((StepOutcome.Failed, StepReason.ExitCode, 4, "one\n"));

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment, "completed"));
        await Orchestrator.WaitForFrameAsync<AckFrame>();
        await WaitForLoadAsync(0);
        Directory.Exists(GetWorkFolder(1)).ShouldBeFalse();
    }

    /// <summary>The step can read the approved file but cannot modify it. Content with a different digest never reaches the step.</summary>
    [Fact]
    public async Task Step_WithInputFile_ReadsOnlyApprovedContent()
    {
        await StartWorkerAsync();
        var content = Encoding.UTF8.GetBytes("worker_processes 2;\n");
        var file = new InputFile("conf", "nginx.conf", content.Length, Convert.ToHexStringLower(SHA256.HashData(content)));
        var forged = file with { Input = "other", Sha256 = new string('a', 64) };
        (Orchestrator.InputFiles[file.Sha256], Orchestrator.InputFiles[forged.Sha256]) = (content, content);
        var step = OrchestratorStandIn.CreateStep(1, $"cat {file.Path}; echo x >>{file.Path} || echo kept") with { Files = [file] };
        var assignment = OrchestratorStandIn.CreateAssignment(1, step, step with { Number = 2, Files = [forged] });
        await Orchestrator.AssignSessionAsync(assignment);

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("worker_processes 2;\nkept\n");

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        result.Status.ShouldBe(StepOutcome.Failed);
        result.Detail.ShouldMention("nginx.conf ... size and hash");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(PipedInput.MaxMemoryBytes / 8 * 2)]
    public async Task Step_WithPipedInput_ReadsItWithoutItsReachingTheDisk(int lines)
    {
        await StartWorkerAsync();
        var content = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("planted\n", lines)));
        var file = new PipedInput(new('c', 32), content.Length, Convert.ToHexStringLower(SHA256.HashData(content))).ToFile();
        Orchestrator.InputFiles[file.Sha256] = content;
        string[] commands = [$"cat /dev/stdin <{file.Path} | sha256sum", $"head -c 1 <{file.Path}", "echo unread"];
        var steps = commands.Select((command, index) => OrchestratorStandIn.CreateStep(index + 1, command) with { Files = [file] }).ToArray();
        var assignment = OrchestratorStandIn.CreateAssignment(1, steps);
        await Orchestrator.AssignSessionAsync(assignment);

        var outputs = new List<string?>();
        foreach (var step in steps)
        {
            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, step.Number));
            var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
            outputs.Add(result.Stdout + result.Stderr + result.Detail);
        }

        outputs.ShouldBe([$"{file.Sha256}  -\n", "p", "unread\n"]);
        var stored = Directory.GetFiles(Folder, $"{file.Sha256}*", SearchOption.AllDirectories).ShouldHaveSingleItem();
        (await File.ReadAllBytesAsync(stored)).AsSpan().IndexOf("planted"u8).ShouldBe(-1);
        Directory.GetFiles(Path.GetDirectoryName(stored)!).ShouldBe([stored]);
    }

    [Fact]
    public async Task Step_FolderOfAnEarlierRun_IsReusedOnlyWithinTheTenant()
    {
        await StartWorkerAsync();
        // Two empty blocks are an empty tar archive.
        var content = new byte[1024];
        var folder = new InputFile(InputFile.StepFolderInputName, "a.tar", content.Length, Convert.ToHexStringLower(SHA256.HashData(content)));
        Orchestrator.InputFiles[folder.Sha256] = content;
        var results = new List<(StepOutcome, string?)>();

        foreach (var (index, tenant) in new[] { "demo", "demo", "other" }.Index())
        {
            var step = OrchestratorStandIn.CreateStep(1, "true") with { Files = [folder] };
            var assignment = OrchestratorStandIn.CreateAssignment(index + 1, step) with { TenantId = new(tenant) };
            await Orchestrator.AssignSessionAsync(assignment);
            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
            var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
            results.Add((result.Status, result.Detail));
            Orchestrator.InputFiles.Clear();
        }

        results.Select(r => r.Item1).ShouldBe([StepOutcome.Succeeded, StepOutcome.Succeeded, StepOutcome.Failed]);
        results.Select(r => r.Item2).ShouldMentionEach(null, null, "a.tar ... no such file");
    }

    [Fact]
    public async Task Command_Repeated_RunsOnce()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo run >>note; wc -l <note"));
        await Orchestrator.AssignSessionAsync(assignment);
        foreach (var _ in Enumerable.Range(0, 3))
        {
            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
            (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("1\n");
        }
    }

    [Fact]
    public async Task Command_RepeatedWhileRunning_RunsOnce()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo run >>note; while [ ! -e go ]; do sleep 0.05; done; wc -l <note"));
        await Orchestrator.AssignSessionAsync(assignment);
        foreach (var _ in Enumerable.Range(0, 3))
            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await File.WriteAllTextAsync(Path.Combine(GetWorkFolder(1), "go"), "");
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("1\n");
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().Count().ShouldBe(1);
    }

    [Fact]
    public async Task Assign_Repeated_SendsPreflightAgain()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"));
        await Orchestrator.AssignSessionAsync(assignment);
        (await Orchestrator.AssignSessionAsync(assignment)).Ok.ShouldBeTrue();
        // The worker has cached the plan, so the steps can be omitted.
        (
            await Orchestrator.AssignSessionAsync(OrchestratorStandIn.CreateAssignment(
                2, OrchestratorStandIn.CreateStep(1, "true")) with
            { PlanDigest = assignment.PlanDigest, RunbookSteps = [] })
        ).Ok.ShouldBeTrue();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateAssignment(3) with { PlanDigest = "never seen" });
        (await Orchestrator.WaitForFrameAsync<AssignmentAckFrame>()).Reason.ShouldBe("unknown_plan");
    }

    [Fact]
    public async Task Assign_RepeatedAfterRestart_SendsPreflightAgain()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"));
        await Orchestrator.AssignSessionAsync(assignment);
        await RestartWorkerAsync();
        (await Orchestrator.AssignSessionAsync(assignment)).Ok.ShouldBeTrue();
    }

    [Fact]
    public async Task Command_WorkerThrowsInternalError_ReportsSandboxError()
    {
        DigestCalculator = new ThrowingDigestCalculator();
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo one"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.SandboxError));
        result.Detail.ShouldNotBeNull().ShouldNotContain(ThrowingDigestCalculator.ErrorMessage);
    }

    private sealed class ThrowingDigestCalculator : IStepDigestCalculator
    {
        internal const string ErrorMessage = "a fault of the program";

        public string? ComputeDigest(AssignFrame assignment, PlannedStep step, bool isRollback) => throw new InvalidOperationException(ErrorMessage);
    }

    [Fact]
    public async Task A07_Command_StaleAssignmentOrAttempt_IsRejected()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment with { AssignmentId = new("asg-1-7") }, 1) with { MessageId = "m-7" });
        var ack = await Orchestrator.WaitForFrameAsync<AckFrame>();
        (ack.MessageId, ack.Code).ShouldBe(("m-7", "stale_assignment"));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Status.ShouldBe(StepOutcome.Unknown);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1, attempt: 2));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Attempt.ShouldBe(2);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1, attempt: 1));
        (await Orchestrator.WaitForFrameAsync<AckFrame>()).Code.ShouldBe("stale_attempt");
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().Count().ShouldBe(1);
    }

    [Fact]
    public async Task C02_Command_DiffersFromPlan_DoesNotRun()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(
            1, [.. Enumerable.Range(1, 4).Select(number => OrchestratorStandIn.CreateStep(number, "touch ran"))]);
        // This step is modified after its digest was computed, so only recomputing the digest detects the change.
        var changed = assignment.RunbookSteps[3] with { Command = new StepCommand { Argv = ["touch ran; id"], Shell = true } };
        await Orchestrator.AssignSessionAsync(assignment = assignment with { RunbookSteps = assignment.RunbookSteps.SetItem(3, changed) });
        CommandFrame[] tamperedCommands =
        [
            OrchestratorStandIn.CreateCommand(assignment, 1) with { Command = new StepCommand { Argv = ["touch other"], Shell = true } },
            OrchestratorStandIn.CreateCommand(assignment, 2) with { Digest = assignment.RunbookSteps[0].Digest },
            OrchestratorStandIn.CreateCommand(assignment, 3) with { IsRollback = true },
            OrchestratorStandIn.CreateCommand(assignment, 4),
        ];
        foreach (var command in tamperedCommands)
        {
            await Orchestrator.SendFrameAsync(command);
            var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
            (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.DigestMismatch));
        }

        Directory.Exists(GetWorkFolder(1)).ShouldBeFalse();
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task C01_Command_ApprovalForAnotherAttempt_IsRejected()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "touch ran"));
        await Orchestrator.AssignSessionAsync(assignment);
        var step = assignment.RunbookSteps[0];
        var firstAttemptToken = ApprovalBinding.ComputeToken(
            assignment.TenantId, assignment.SessionId, new("worker-1"), 1, 1, step.Digest, step.Decision.Revision);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1) with { ApprovalToken = firstAttemptToken });
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Status.ShouldBe(StepOutcome.Succeeded);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1, attempt: 2) with { ApprovalToken = firstAttemptToken });
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.DigestMismatch);
    }

    [Fact]
    public async Task C02_Command_ApprovalForAnotherWorker_IsRejected()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "touch ran"));
        await Orchestrator.AssignSessionAsync(assignment);
        var step = assignment.RunbookSteps[0];
        var otherWorkerToken = ApprovalBinding.ComputeToken(
            assignment.TenantId, assignment.SessionId, new("worker-2"), 1, 1, step.Digest, step.Decision.Revision);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1) with { ApprovalToken = otherWorkerToken });
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.DigestMismatch);
    }

    [Theory]
    [InlineData(ValidationMode.PerStep, false, StepReason.DigestMismatch)]
    [InlineData(ValidationMode.FinalOnly, true, StepReason.DigestMismatch)]
    [InlineData(ValidationMode.FinalOnly, false, null)]
    public async Task C02_Command_RequiredApprovalMissing_DoesNotRun(ValidationMode mode, bool twoKey, StepReason? expectedReason)
    {
        await StartWorkerAsync();
        var step = OrchestratorStandIn.CreateStep(1, "touch ran");
        var assignment = OrchestratorStandIn.CreateAssignment(
            1,
            step with
            {
                Decision = step.Decision with { Verdict = Verdict.RequireApproval, TwoKey = twoKey },
            }
        ) with
        {
            ValidationMode = mode,
        };
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(expectedReason);
    }

    [Fact]
    public async Task Preflight_ForbiddenWritablePath_Fails()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"), OrchestratorStandIn.CreateStep(2, "true") with { Writable = ["/etc"] }) with
        {
            WorkerRequirements = new WorkerRequirements { Capabilities = ["shell", "postgres"] },
        };
        var preflight = await Orchestrator.AssignSessionAsync(assignment);
        preflight.Ok.ShouldBeFalse();
        preflight.Checks.Where(check => !check.Ok).Select(check => check.Name).ShouldBe(["capabilities", "writable"]);
        await WaitForLoadAsync(0);
    }

    [Fact]
    public async Task C08_Preflight_CommandDeniedByWorkerPolicy_Fails()
    {
        await StartWorkerAsync();
        // The orchestrator allowed the command, but the worker evaluates its own policy.
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "rm -rf /"));
        var preflight = await Orchestrator.AssignSessionAsync(assignment);
        preflight.Checks.Where(check => !check.Ok).Select(check => check.Name).ShouldBe(["commands"]);
    }

    [Fact]
    public async Task Preflight_DeniedStepIsSkippedByInputs_Passes()
    {
        await StartWorkerAsync();
        var step = OrchestratorStandIn.CreateStep(1, "rm -rf /") with { Omitted = "its condition is false" };
        (await Orchestrator.AssignSessionAsync(OrchestratorStandIn.CreateAssignment(1, step))).Ok.ShouldBeTrue();
    }

    [Fact]
    public async Task Sessions_SeveralAssigned_RunConcurrently()
    {
        await StartWorkerAsync();
        var assignments = Enumerable.Range(1, 4)
            .Select(session => OrchestratorStandIn.CreateAssignment(session, OrchestratorStandIn.CreateStep(1, "sleep 60"))).ToList();
        foreach (var assignment in assignments)
            await Orchestrator.AssignSessionAsync(assignment);
        foreach (var assignment in assignments)
            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        foreach (var _ in assignments)
            await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        foreach (var assignment in assignments)
            await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment));
        foreach (var _ in assignments)
            (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
    }

    [Theory]
    [InlineData(true, "kept\n")]
    [InlineData(false, "")]
    public async Task Session_ReassignedToSameWorker_KeepsFilesOnlyIfRequested(bool keepFiles, string expectedOutput)
    {
        await StartWorkerAsync();
        var oldAssignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo kept >note"), OrchestratorStandIn.CreateStep(2, "cat note || true"));
        await Orchestrator.AssignSessionAsync(oldAssignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(oldAssignment, 1));
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(oldAssignment) with { KeepFiles = keepFiles });
        var newAssignment = oldAssignment with { AssignmentId = AssignmentId.ForSession(oldAssignment.SessionId, 2), Attempt = 2 };
        await Orchestrator.AssignSessionAsync(newAssignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(newAssignment, 2));
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(newAssignment, 2)).ShouldStartWith(expectedOutput);
        Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(newAssignment, 2)).Contains("kept", StringComparison.Ordinal).ShouldBe(keepFiles);
    }

    [Fact]
    public async Task B09_Drain_SessionActive_FinishesItBeforeUnregistering()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "while [ ! -e go ]; do sleep 0.05; done"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();
        var draining = Worker!.DrainAsync(CancellationToken.None);
        Orchestrator.IsDrainRequested.ShouldBeTrue();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateAssignment(2, OrchestratorStandIn.CreateStep(1, "true")));
        (await Orchestrator.WaitForFrameAsync<AssignmentAckFrame>()).Reason.ShouldBe("draining");
        draining.IsCompleted.ShouldBeFalse();
        await File.WriteAllTextAsync(Path.Combine(GetWorkFolder(1), "go"), "");
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Status.ShouldBe(StepOutcome.Succeeded);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeFalse();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment, "completed"));
        await draining.WaitAsync(OrchestratorStandIn.WaitTimeout);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public async Task StepResult_RejectedAsOutOfOrder_IsResent()
    {
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo x"));
        await Orchestrator.AssignSessionAsync(assignment);
        Orchestrator.AcknowledgesFrames = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        var first = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.SendFrameAsync(new AckFrame { MessageId = first.MessageId, Code = "out_of_order" });
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).MessageId.ShouldBe(first.MessageId);
        Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(assignment, 1)).ShouldBe("x\n");
    }
}
