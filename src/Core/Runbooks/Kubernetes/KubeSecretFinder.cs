using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes.Helm;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Finds the secrets that a shell command gives to Helm, or writes to a Kubernetes Secret.</summary>
public static class KubeSecretFinder
{
    /// <summary>The comment with which the author says that the command has no secret.</summary>
    public const string AllowMarker = "gitleaks:allow";

    public static bool MayCallHelm(string text) => text.Contains("helm", StringComparison.Ordinal);

    /// <summary>Returns the key of the first secret that is written in the command, or null.</summary>
    /// <param name="archive">The command's local files, or null.</param>
    /// <exception cref="FormatException">The command has YAML that is too large or too deeply nested.</exception>
    public static string? FindWrittenSecret(string text, byte[]? archive, CancellationToken cancellationToken)
    {
        var mayHaveSecret = MayCallHelm(text) || text.Contains("secret", StringComparison.OrdinalIgnoreCase);
        if (!mayHaveSecret || text.Contains(AllowMarker, StringComparison.OrdinalIgnoreCase))
            return null;
        var facts = CommandAnalyzer.Analyze(new() { Shell = true, Argv = [text] }, isOnHosts: true);
        List<AnalyzedCommand> commands = [.. facts.Commands, .. facts.Implied.Commands];
        var calls = commands.Where(command => KubeCall.IsClient(command.Program)).Select(ToCall).ToList();
        if (calls.Count == 0)
            return null;
        var inputs = ListInputs(text, commands).Distinct(StringComparer.Ordinal).ToList();
        var patches = calls.Where(IsSecretPatch).Select(call => call.FindValue("-p", "--patch")).OfType<string>();
        var written = patches.Concat(inputs.Where(SecretTemplateIndex.DefinesSecret))
            .SelectMany(document => KubeYamlReader.ReadMappings(document, cancellationToken))
            .Where(map => map["kind"] is null or RawScalar { Text: "Secret" }).SelectMany(RenderedChart.ListSecretValues);
        var secret = written.FirstOrDefault(value => HelmSecretClassifier.IsSecret(value, HelmValueUse.Secret));
        var helmCalls = calls.FindAll(TakesValues);
        if (secret is not null || helmCalls.Count == 0)
            return secret?.Path;

        // The command may write its own chart.
        var templates = CreateIndex(archive, cancellationToken);
        inputs.ForEach(input => templates.AddTemplate(input, depth: 0, cancellationToken));
        var values = helmCalls.SelectMany(call => new HelmSetOptions(call, "").Values)
            .Concat(inputs.SelectMany(input => HelmValue.ReadAll(input, cancellationToken)));
        return values.FirstOrDefault(value => HelmSecretClassifier.IsSecret(value, templates.FindUse(value)))?.Path;
    }

    /// <summary>Lists the secrets in the local files of a command that runs Helm, which prints them with <c>template</c> or <c>--debug</c>.</summary>
    /// <param name="files">The content of each file in the archive.</param>
    /// <exception cref="FormatException">A values file is too large or too deeply nested.</exception>
    public static List<HelmValue> ListFileSecrets(string text, byte[] archive, Dictionary<string, byte[]> files, CancellationToken cancellationToken)
    {
        var calls = KubeCall.FindAll(new(text)).FindAll(TakesValues);
        if (calls.Count == 0)
            return [];
        var contents = files.ToDictionary(file => $"{LocalFiles.Directory}/{file.Key}", file => file.Value, StringComparer.Ordinal);
        var named = calls.SelectMany(call => call.Options).Where(option => option.Name is "-f" or "--values").Select(option => option.Value).ToList();
        var readsInput = named.Exists(path => path is null || !contents.ContainsKey(path));
        var values = contents.Where(file => named.Contains(file.Key) || (readsInput && Path.GetExtension(file.Key) is ".yaml" or ".yml" or ".json"))
            .SelectMany(file => HelmValue.ReadAll(TextFileDecoder.DecodeLossy(file.Value), cancellationToken));
        var setFiles = calls.SelectMany(call => new HelmSetOptions(call, text).Files)
            .Select(file => file with { Text = Encoding.UTF8.GetString(contents.GetValueOrDefault(file.Text, [])) });
        var templates = CreateIndex(archive, cancellationToken);
        return [.. values.Concat(setFiles).Where(IsSecret)];

        bool IsSecret(HelmValue value)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return HelmSecretClassifier.IsSecret(value, templates.FindUse(value));
        }
    }

    public static bool TakesValues(KubeCall call) =>
        call.IsHelm && (call.Has("-f", "--values") || call.Options.Exists(option => HelmSetParser.Options.Contains(option.Name)))
        && !call.Texts.Take(1).Any(verb => verb is "list" or "ls");

    private static SecretTemplateIndex CreateIndex(byte[]? archive, CancellationToken cancellationToken)
    {
        var templates = new SecretTemplateIndex();
        if (archive is not null)
            templates.AddArchive(archive, cancellationToken);
        return templates;
    }

    private static bool IsSecretPatch(KubeCall call) =>
        !call.IsHelm && call.Texts is ["patch", var type, ..] && type.Split('/')[0] is "secret" or "secrets";

    /// <summary>The analyzer has looked through wrappers and variables, so the words have no position.</summary>
    private static KubeCall ToCall(AnalyzedCommand command) =>
        KubeCall.FromWords([command.Program, .. command.Arguments.Select(word => word.Text)]);

    /// <summary>Lists the texts that the command can pipe into a program, or write to a file.</summary>
    private static IEnumerable<string> ListInputs(string text, List<AnalyzedCommand> commands)
    {
        var script = ShellScriptParser.Parse(text, isBash: true);
        var redirected = script.Commands.SelectMany(command => command.Document?.Body ?? (command.Input is { } input ? [input] : []));
        var printed = commands.Where(command => command.Program is "echo" or "printf").SelectMany(command => command.Arguments);
        return redirected.Select(word => word.Text).Concat(printed.Select(word => word.Text.Replace("\\n", "\n", StringComparison.Ordinal)));
    }
}
