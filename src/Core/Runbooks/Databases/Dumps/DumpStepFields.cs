using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases.Dumps;

/// <summary>Reads and validates a step that has its own <c>database</c> and a <c>command</c>, which must be a dump.</summary>
internal static class DumpStepFields
{
    public static bool IsDump(RunbookStep step) => step.Database is not null && !DatabaseStepFields.HasSql(step);

    /// <summary>Removes the runbook-level values that apply only to other commands.</summary>
    public static void RemoveInapplicableDefaults(RunbookStep step, RawMapReader reader)
    {
        step.Timeout = reader.GetDuration("timeout") ?? DumpCommand.DefaultTimeout;
        step.Connector = reader.GetString("connector") ?? StepConnectorRegistry.Default;
        step.Cluster = reader.GetString("cluster");
        step.Namespace = reader.GetString("namespace");
        step.Become = reader.GetString("become");
        step.Hosts = reader.HasField("hosts") ? step.Hosts : [];
        step.Credentials = reader.HasField("credentials") ? step.Credentials : [];
        step.Network = reader.HasField("network") ? step.Network : [];
        step.Folder = reader.HasField("folder") ? step.Folder : null;
    }

    public static IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (FindCommandProblem(step.Command) is { } problem)
            yield return (DatabaseStepFields.DatabaseField, problem);
        else if (FindOtherField(step) is { } field)
            yield return (field, $"A dump runs on the worker with its database's read login, and cannot have `{field}`.");
    }

    /// <summary>Returns the command as a list of arguments. It has been validated.</summary>
    public static StepCommand ToArguments(StepCommand command) =>
        command.Shell ? new() { Argv = [.. PlainCommandParser.Parse(GetText(command))!] } : command;

    private static string GetText(StepCommand command) => ScriptInputFormatter.RemoveHeader(command.Argv[0]);

    private static string? FindCommandProblem(StepCommand command)
    {
        string? problem;
        if (!command.Shell)
            DumpCommand.Parse(command.Argv, out problem);
        else if (InputTemplateParser.HasTemplate(command.Argv[0]))
            problem = "To use an input in a dump, write the command as a list of arguments.";
        else
            DumpCommand.Parse(GetText(command), out problem);
        return problem;
    }

    private static string? FindOtherField(RunbookStep step) => step switch
    {
        { Connector: not StepConnectorRegistry.Default } => "connector",
        { Cluster: not null } => "cluster",
        { Credentials.IsEmpty: false } => "credentials",
        { Network.IsEmpty: false } => "network",
        { Writable.IsEmpty: false } => "writable",
        { Folder: not null } => "folder",
        { Cwd: not "/work" } => "cwd",
        { Rollback: not null } => "rollback",
        { Preview: not null } => "preview",
        { Terminal: not null } => "terminal",
        { ForEach.IsEmpty: false } => "for_each",
        { Expect.ExitCode: not 0 } => "expect",
        { MaxRows: not null } => DatabaseStepFields.MaxRowsField,
        _ => null,
    };
}
