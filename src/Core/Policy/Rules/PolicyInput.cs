using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Writes a policy question as an OPA <c>input</c> document. The document includes the results of <see cref="CommandAnalyzer"/>, so
/// policies do not have to parse argument lists or shell scripts.
/// </summary>
public static class PolicyInput
{
    public static void Write(Utf8JsonWriter json, PolicyQuestion question)
    {
        var profile = EnvironmentProfiles.Of(question.Profile);
        json.WriteStartObject();
        json.WriteString("profile", profile.Name);
        json.WriteString("environment", profile.Environment.WireName());
        // Prefix the command with sudo or doas as a user would type it, so that policies that search for sudo still match.
        var isTyped = question.As is not null && !question.Command.Shell;
        Texts(json, "command", !isTyped ? question.Command.Argv
            : [question.BecomeBy[0], .. CommandAnalyzer.BecomeArguments(question.As!, question.Command)]);
        if (question.As is { } account)
            json.WriteString("as", account);
        json.WriteBoolean("shell", question.Command.Shell);
        json.WriteString("blast_radius", question.BlastRadius.WireName());
        json.WriteBoolean("destructive", question.Destructive);
        json.WriteBoolean("without_way_back", question.WithoutWayBack);
        Texts(json, "network", question.Network);
        Texts(json, "targets", question.Targets);
        WriteFacts(json, question, question.AnalyzeCommand());
        json.WriteEndObject();
    }

    /// <summary>
    /// Writes the <c>facts</c> property: the programs found, the parts that could not be analyzed, and the script's functions.
    /// </summary>
    private static void WriteFacts(Utf8JsonWriter json, PolicyQuestion question, CommandFacts facts)
    {
        json.WriteStartObject("facts");
        json.WriteStartArray("commands");
        foreach (var found in facts.Commands)
        {
            json.WriteStartObject();
            json.WriteString("program", found.Program);
            json.WriteString("path", found.Path);
            if (found.As is { } account)
                json.WriteString("as", account);
            json.WriteString("origin", found.Origin switch { CommandOrigin.Argv => "argv", CommandOrigin.StepShell => "step_shell", _ => "script" });
            Words(json, "arguments", found.Arguments);
            Words(json, "subcommand", found.Subcommand.Verb is { } verb ? [verb] : []);
            Words(json, "operands", found.Subcommand.Operands);
            Texts(json, "sql", found.Sql.Order(StringComparer.Ordinal));
            json.WriteBoolean("reads", found.Reads);
            if (question.Credentials.HasUndeclaredKubeconfig(found.Program, found.Arguments))
                json.WriteBoolean("undeclared_kubeconfig", true);
            Texts(json, "hosts", found.Hosts);
            Texts(json, "writes", found.Writes);
            json.WriteEndObject();
        }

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
        Texts(json, "functions", facts.Functions.Order(StringComparer.Ordinal));
        json.WriteEndObject();
    }

    private static void Words(Utf8JsonWriter json, string name, IReadOnlyList<ShellWord> words)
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

    private static void Texts(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
