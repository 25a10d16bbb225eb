using Cavra.Actors.Databases;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Engines;

/// <summary>Plans a runbook for a database whose user is <c>writer</c>, and gives its steps to the worker's handler.</summary>
internal sealed class DatabaseStepRig(string url, string password)
{
    /// <summary>The result pages of all steps so far.</summary>
    internal List<SqlResultPage> Pages { get; } = [];

    internal ImmutableArray<PlannedStep> Plan(string yaml)
    {
        var database = new InventoryDatabase
        {
            Name = "shop",
            Environment = TargetEnvironment.Dev,
            Url = url,
            ReadUser = "writer",
            ReadCredential = "cred-db",
            WriteUser = "writer",
            WriteCredential = "cred-db",
            AllowPreviews = true,
        };
        DatabaseFieldDefinitions.Schema.Validate(database).ShouldBeEmpty();
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ndatabase: shop\n{yaml}");
        var compiled = PlanCompiler.Compile(new()
        {
            Runbook = loaded.Runbook.ShouldNotBeNull(string.Join('\n', loaded.Problems)),
            Version = 1,
            RunbookDigest = "digest",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(ImmutableDictionary<string, InventoryDatabase>.Empty.Add(database.Name, database)),
        });
        return compiled.Plan.ShouldNotBeNull($"{compiled}").Steps;
    }

    internal async Task<StepExecutionResult> RunAsync(PlannedStep planned)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var step = new StepExecution
        {
            Command = planned.Command,
            Planned = planned,
            Expect = planned.Expect,
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = "",
            Timeout = TimeSpan.FromMinutes(5),
            Credentials = [new("cred-db", Encoding.UTF8.GetBytes(password))],
            Redactor = redactor,
            ShellStateKey = new byte[32],
            SaveResultPage = SavePageAsync,
        };
        await using var pump = new StepOutputPump(
            (_, _) => ValueTask.CompletedTask, TimeProvider.System, StepOutputPump.DefaultLimitBytes, default, 1);
        var handler = new DatabaseChangeHandler(null!, new(EgressAddressPolicy.Parse("127.0.0.0/8")!), TimeProvider.System);
        return await handler.ApplyAsync(new(step, pump, () => Task.CompletedTask, () => Task.CompletedTask), CancellationToken.None);
    }

    private Task SavePageAsync(SqlResultPage page)
    {
        Pages.Add(page);
        return Task.CompletedTask;
    }
}
