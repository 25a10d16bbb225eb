using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Adds the declared types of inputs and answers to a step's SQL.</summary>
internal sealed class SqlInputTypePlanner(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
{
    public RunbookStep AddInputTypes(RunbookStep step)
    {
        if (step.Database is not { } name || !DatabaseStepFields.HasSql(step))
            return StepConnectorRegistry.FindByName(step.Connector) is { HasSqlArguments: true } ? RewriteCommands(step, MarkConnectorCommand) : step;
        if (request.Inventory.Get<InventoryDatabase>().GetValueOrDefault(InputSubstitution.SubstituteInputs(name, inputs)) is not { } database)
            return step;
        return RewriteCommands(step, command => command with
        {
            Argv = [.. command.Argv.Select(sql => SqlParameterTypes.MarkTemplates(sql, database.GetEngine(), FindType))],
        });
    }

    private static RunbookStep RewriteCommands(RunbookStep step, Func<StepCommand, StepCommand> rewrite) => step with
    {
        Command = rewrite(step.Command),
        Rollback = step.Rollback is { } rollback ? rollback with { Command = rewrite(rollback.Command) } : null,
        Preview = step.Preview is { } preview ? preview with { Command = rewrite(preview.Command) } : null,
    };

    private StepCommand MarkConnectorCommand(StepCommand command)
    {
        var values = StepOutputSubstitution.AddOutputPlaceholders(inputs, StepOutputSubstitution.GetReferencedOutputs(command));
        if (SqlStepRequest.Parse(ListInputExpander.ExpandArguments(command.Argv, values).Texts, out _) is not { } call)
            return command;
        var argv = command.Argv.ToList();
        // The first statement follows the URL, and each other one follows a separator.
        var position = argv.FindIndex(word => !word.StartsWith("--", StringComparison.Ordinal));
        foreach (var statement in call.Statements)
        {
            if (argv[position + 1] == statement.Text)
                argv[position + 1] = call.Engine.Scripts.MarkPlaceholders(statement, FindType);
            position = argv.IndexOf(SqlStepRequest.Separator, position + 1);
        }

        return command with { Argv = [.. argv] };
    }

    private InputType FindType(string reference)
    {
        if (reference.Split('.') is not ["steps", var stepId, var name])
            return request.Runbook.GetAllInputDeclarations().FirstOrDefault(input => input.Name == reference)?.Type ?? InputType.String;
        var answers = request.Runbook.EnumerateAllSteps().Where(s => s.Step.StepId == stepId).SelectMany(s => s.Step.Ask?.Values ?? []);
        return answers.FirstOrDefault(answer => answer.Name == name)?.Type ?? InputType.String;
    }
}
