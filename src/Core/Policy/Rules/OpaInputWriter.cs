using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Writes a policy question as an OPA <c>input</c> document. The document includes the results of <see cref="CommandAnalyzer"/>, so
/// policies do not have to parse argument lists or shell scripts.
/// </summary>
public static class OpaInputWriter
{
    public static void Write(Utf8JsonWriter json, PolicyQuestion question)
    {
        var profile = EnvironmentProfileCatalog.GetRules(question.Profile);
        json.WriteStartObject();
        json.WriteString("profile", profile.Name);
        json.WriteString("environment", profile.Environment.ToWireName());
        // Prefix the command with sudo or doas as a user would type it, so that policies that search for sudo still match.
        var hasBecomePrefix = question.BecomeUser is not null && !question.Command.Shell;
        WriteStringArray(json, "command", !hasBecomePrefix ? question.Command.Argv
            : [question.BecomePrograms[0], .. CommandAnalyzer.BuildBecomeArguments(question.BecomeUser!, question.Command)]);
        if (question.BecomeUser is { } account)
            json.WriteString("as", account);
        json.WriteBoolean("shell", question.Command.Shell);
        json.WriteString("blast_radius", question.BlastRadius.ToWireName());
        json.WriteBoolean("destructive", question.Destructive);
        json.WriteBoolean("without_way_back", question.LacksMandatoryRollback);
        WriteStringArray(json, "network", question.Network);
        if (question.IsOnHosts)
            json.WriteBoolean("on_hosts", true);
        WriteStringArray(json, "targets", question.Targets);
        if (question.Target is { } target)
            WriteTarget(json, target);
        if (question.ToolDeclarations is { Preset: not null } policy)
            WriteSettings(json, policy.GetApprovalSettings(question.Profile));
        WriteFacts(json, question, question.AnalyzeCommand(question.ToolDeclarations));
        json.WriteEndObject();
    }

    private static void WriteSettings(Utf8JsonWriter json, PolicySettings settings)
    {
        json.WriteStartObject("settings");
        foreach (var (name, value) in PolicySettingCatalog.ListValues(settings))
            json.WriteString(name, value);
        json.WriteEndObject();
    }

    private static void WriteTarget(Utf8JsonWriter json, TargetFacts facts)
    {
        json.WriteStartObject(facts.Property);
        json.WriteString("name", facts.Target.Name);
        foreach (var (name, value) in facts.Details)
        {
            if (value is bool flag)
                json.WriteBoolean(name, flag);
            else if (value is string text)
                json.WriteString(name, text);
            else
                WriteStringArray(json, name, (IEnumerable<string>)value);
        }

        WriteLabels(json, facts.Target.Labels!);
        json.WriteEndObject();
    }

    private static void WriteLabels(Utf8JsonWriter json, ImmutableSortedDictionary<string, string> labels)
    {
        json.WriteStartObject("labels");
        foreach (var (key, value) in labels)
            json.WriteString(key, value);
        json.WriteEndObject();
    }

    /// <summary>
    /// Writes the <c>facts</c> property: the programs found, the parts that could not be analyzed, and the script's functions.
    /// </summary>
    private static void WriteFacts(Utf8JsonWriter json, PolicyQuestion question, CommandAnalysisResult facts)
    {
        json.WriteStartObject("facts");
        json.WriteStartArray("commands");
        foreach (var command in facts.Commands) WriteCommandFacts(json, question, command);
        json.WriteEndArray();
        json.WriteStartArray("opaque");
        foreach (var (kind, detail) in facts.Opaque)
        {
            json.WriteStartObject();
            json.WriteString("kind", kind);
            json.WriteString("detail", detail);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        WriteStringArray(json, "functions", facts.Functions.Order(StringComparer.Ordinal));
        json.WriteEndObject();
    }

    private static void WriteCommandFacts(Utf8JsonWriter json, PolicyQuestion question, AnalyzedCommand command)
    {
        json.WriteStartObject();
        json.WriteString("program", command.Program);
        json.WriteString("path", command.Path);
        if (command.BecomeUser is { } account)
            json.WriteString("as", account);
        json.WriteString(
            "origin", command.Origin switch { CommandOrigin.Argv => "argv", CommandOrigin.StepShell => "step_shell", _ => "script" });
        WriteShellWordArray(json, "arguments", command.Arguments);
        WriteShellWordArray(json, "subcommand", command.Subcommand.Verb is not { } verb ? []
            : command.Subcommand.FormName is { } form ? [verb, new ShellWord(form)] : [verb]);
        WriteShellWordArray(json, "operands", command.Subcommand.Operands);
        WriteStringArray(json, "sql", command.Sql.Order(StringComparer.Ordinal));
        json.WriteBoolean("reads", command.AppearsReadOnly);
        if (question.Credentials.HasUndeclaredKubeconfig(command.Program, command.Arguments))
            json.WriteBoolean("undeclared_kubeconfig", true);
        if (command.AppearsReadOnly && CommandRuleMatcher.IsProvenRead(command))
            json.WriteBoolean("proven_read", true);
        if (question.ToolDeclarations is { } policy && CommandRuleMatcher.IsOnlyDeclaredRead(policy, command))
            json.WriteBoolean("declared_read", true);
        if (question.IsEnforcedRead(command))
            json.WriteBoolean("enforced_read", true);
        if (question.ToolDeclarations is { } data
            && data.AllowList.Any(entry => (entry.Tool is not null || question.Database is not null
                || !entry.Arguments.IsEmpty || (command.StartsPodRead && entry.IsForAllReads))
                && CommandRuleMatcher.IsAllowedByEntry(data, entry, question, command)))
            json.WriteBoolean("declared_tool", true);
        WriteStringArray(json, "hosts", command.Hosts);
        if (command is { IsInPod: true, Hosts.Count: > 0 })
            json.WriteBoolean("in_pod", true);
        if (command.Destinations.Count > 0)
            WriteStringArray(json, "destinations", command.Destinations);
        WriteStringArray(json, "writes", command.Writes);
        json.WriteEndObject();
    }

    private static void WriteShellWordArray(Utf8JsonWriter json, string name, IReadOnlyList<ShellWord> words)
    {
        json.WriteStartArray(name);
        foreach (var word in words)
        {
            json.WriteStartObject();
            json.WriteString("text", word.Text);
            json.WriteBoolean("dynamic", word.Dynamic);
            json.WriteBoolean("splits", word.Splits);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteStringArray(Utf8JsonWriter json, string name, IEnumerable<string> values)
    {
        json.WriteStartArray(name);
        foreach (var text in values)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
