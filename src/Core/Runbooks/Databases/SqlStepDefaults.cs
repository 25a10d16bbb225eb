using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Completes the SQL steps once their engine is known: translates backslash commands, and marks administrative actions.</summary>
internal sealed class SqlStepDefaults(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
{
    public Runbook Apply() => request.Runbook with
    {
        Prechecks = [.. request.Runbook.Prechecks.Select(CompleteStep)],
        Steps = [.. request.Runbook.Steps.Select(CompleteStep)],
        Postchecks = [.. request.Runbook.Postchecks.Select(CompleteStep)],
    };

    private RunbookStep CompleteStep(RunbookStep step)
    {
        if (DumpStepFields.IsDump(step))
            return step with { Command = DumpStepFields.ToArguments(step.Command) };
        if (step is not { Database: { } name, Undo: null, Command.Argv: [var sql] })
            return step;
        if (request.Inventory.Get<InventoryDatabase>().GetValueOrDefault(InputSubstitution.SubstituteInputs(name, inputs)) is not { } database)
            return step;
        if (step.SqlSecrets is { } secrets)
            sql = SqlSecretReferences.Mark(sql, database.GetEngine(), secrets);
        step = step with { Command = step.Command with { Argv = [SqlClientCommands.Translate(sql, database.GetEngine()) ?? sql] } };
        if (inputs.Values.Any(SecretPlaceholder.IsInText))
            step = MarkSecretInputs(step);
        step = RewriteQuotes(step, database.GetEngine());

        return IsUndeclaredAction(step, database) ? step with { Irreversible = true } : step;
    }

    private RunbookStep MarkSecretInputs(RunbookStep step)
    {
        return step with
        {
            Command = Mark(step.Command),
            Preview = step.Preview is null ? null : step.Preview with { Command = Mark(step.Preview.Command) },
            Rollback = step.Rollback is { IsAutomatic: false } written ? written with { Command = Mark(written.Command) } : step.Rollback,
        };

        StepCommand Mark(StepCommand command) => command with { Argv = [.. command.Argv.Select(sql => SqlSecretReferences.MarkInputs(sql, inputs))] };
    }

    private static RunbookStep RewriteQuotes(RunbookStep step, SqlEngine engine)
    {
        var hasRewritten = false;
        step = step with
        {
            Command = Rewrite(step.Command),
            Preview = step.Preview is null ? null : step.Preview with { Command = Rewrite(step.Preview.Command) },
            Rollback = step.Rollback is { IsAutomatic: false } written ? written with { Command = Rewrite(written.Command) } : step.Rollback,
        };
        return step with { HasRewrittenQuotes = step.HasRewrittenQuotes || hasRewritten };

        StepCommand Rewrite(StepCommand command)
        {
            if (command.Argv is not [var sql] || engine.Scripts.NormalizeQuotes(sql) is var rewritten && rewritten == sql)
                return command;

            hasRewritten = true;
            return command with { Argv = [rewritten] };
        }
    }

    /// <summary>Finds a command such as <c>SELECT pg_terminate_backend(7)</c>, which would otherwise run as the read user.</summary>
    private bool IsUndeclaredAction(RunbookStep step, InventoryDatabase database)
    {
        if (!request.Intent.InfersSqlEffects || step.Rollback is not null || database.WriteCredential is null)
            return false;
        var engine = database.GetEngine();
        return request.AcceptsMissingRollback
            && engine.Statements.IsAction(step.Command.Argv[0])
            && SqlScript.Parse(step.Command, engine, out _).All(statement => SqlScript.LooksLikeQuery(statement, engine));
    }
}
