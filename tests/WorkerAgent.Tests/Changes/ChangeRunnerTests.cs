using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Changes;

/// <summary>Tests every stage of a reversible change in a real sandbox, with a kind of change other than Kubernetes.</summary>
public sealed class ChangeRunnerTests : IClassFixture<SandboxFixture>
{
    private const string Original = "name=web\nmode=slow\n";
    private const string Changed = "name=web\nmode=fast\n";
    private const string Effect = "steps.preview_1.effect";
    private readonly SandboxFixture _sandbox;
    private readonly StepCommandRunner _commands;
    private readonly WorkFileChangeHandler _handler;
    private readonly StepExecution _step;
    private readonly SortedDictionary<long, byte[]> _saved = [];

    public ChangeRunnerTests(SandboxFixture sandbox)
    {
        _sandbox = sandbox;
        _commands = new(sandbox.Launcher, new NetworkTargetResolver(EgressAddressPolicy.Parse("")!), TimeProvider.System, "cavra-test");
        _handler = new(_commands, sandbox.Launcher.User?.Id);
        var step = HostStepFactory.CreateSshStep([], ["sh", "-ec", "sed -i s/slow/fast/ settings; echo edited"], sandbox.CreateWorkFolder(), []);
        _step = step with
        {
            FilesFolder = sandbox.CreateWorkFolder(),
            Credentials = [],
            SavedObjects = new(HandleServerRequestAsync, new(1), 1, 1, TimeProvider.System),
            Planned = step.Planned! with
            {
                Connector = null,
                Hosts = default,
                Preview = new(step.Command, [], Effect) { IsAuto = true },
                Rollback = new(new StepCommand { Argv = ["auto"] }, 60, ["failure"]) { Automatic = true },
            },
        };
        Content = Original;
    }

    private string Content
    {
        get => File.ReadAllText(WorkFileChangeHandler.GetPath(_step));
        set => File.WriteAllText(WorkFileChangeHandler.GetPath(_step), value);
    }

    private StepExecution PreviewStep => _step with { Planned = PreviewStepFactory.CreateFromStep(_step.Planned!), SavedObjects = null };

    [Fact]
    public async Task Preview_AutomaticPreview_ShowsDifferenceInPlaceOfOutput()
    {
        var preview = await RunAsync(PreviewStep);

        preview.StdoutTail.ShouldBe("update settings\n- mode=slow\n+ mode=fast\n");
        Content.ShouldBe(Original);
    }

    [Fact]
    public async Task Rollback_AfterApprovedChange_RestoresAndRemovesTheRecord()
    {
        (await RunAsync(await ApproveAsync())).Outcome.ShouldBe(StepOutcome.Succeeded);
        Content.ShouldBe(Changed);
        _handler.ApprovedPreview.ShouldNotBeNull();
        _saved.Count.ShouldBe(1);

        (await RunAsync(_step with { IsRollback = true })).Outcome.ShouldBe(StepOutcome.Succeeded);

        Content.ShouldBe(Original);
        _saved.ShouldBeEmpty();
    }

    [Fact]
    public async Task Step_PreviewChangedSinceApproval_DoesNotRun()
    {
        var approved = await ApproveAsync();
        Content = "mode=slower\n";

        var result = await RunAsync(approved);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch));
        Content.ShouldBe("mode=slower\n");
        _saved.ShouldBeEmpty();
    }

    [Fact]
    public async Task Rollback_ChangedByOthers_OverwritesOnlyTheAcceptedConflict()
    {
        await RunAsync(await ApproveAsync());
        var rollback = _step with { IsRollback = true };
        Content = "mode=first\n";
        var first = (await RunAsync(rollback)).Outputs.ShouldHaveSingleItem();
        Content = "mode=second\n";

        var second = (await RunAsync(rollback with { AcceptedConflictId = first.Value })).Outputs.ShouldHaveSingleItem();

        second.Name.ShouldBe(SavedObject.ConflictOutputName);
        Content.ShouldBe("mode=second\n");
        (await RunAsync(rollback with { AcceptedConflictId = second.Value })).Outcome.ShouldBe(StepOutcome.Succeeded);
        Content.ShouldBe(Original);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Step_NoHandlerForItsKind_DoesNotRun(bool isPreview)
    {
        var step = isPreview ? PreviewStep with { Planned = PreviewStep.Planned! with { Rollback = null } }
            : _step with { Planned = _step.Planned! with { Preview = null } };

        var result = await CreateExecutor([]).RunStepAsync(step, new RecordingStepObserver(), default);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.SandboxError));
        Content.ShouldBe(Original);
    }

    private async Task<StepExecution> ApproveAsync()
    {
        var digest = (await RunAsync(PreviewStep)).Outputs.Single().Value;
        return _step with { Planned = _step.Planned! with { Values = [new(Effect, digest)] } };
    }

    private SandboxStepExecutor CreateExecutor(ImmutableArray<IChangeHandler> handlers) =>
        new(_commands, handlers, _sandbox.MachineSupport, _sandbox.Verifier, TimeProvider.System);

    private Task<StepExecutionResult> RunAsync(StepExecution step) =>
        CreateExecutor([_handler]).RunStepAsync(step, new RecordingStepObserver(), default);

    private Task<SavedObject?> HandleServerRequestAsync(SavedObjectRequest request, CancellationToken cancellationToken)
    {
        if (request.Action == SavedObjectAction.Save)
            _saved[request.Position] = request.Content;
        else if (request.Action == SavedObjectAction.Remove)
            _saved.Remove(request.Position);
        var previous = _saved.Where(pair => pair.Key < request.Position).Select(pair => new SavedObject(pair.Key, pair.Value)).LastOrDefault();
        return Task.FromResult(request.Action == SavedObjectAction.LoadPrevious ? previous : null);
    }
}
