using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes.Helm;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>
/// Sends the secrets among a Helm call's values as files, which viewers cannot read and the worker masks. The requester's own Helm renders the
/// chart, and so shows which values end up in a Secret.
/// </summary>
internal sealed class HelmSecretMover(ApiCommandContext call, LocalFileArchive archive)
{
    /// <summary>Returns whether a line may have a secret among its values, whatever its chart does.</summary>
    internal static bool MayHaveSecret(string text) => KubeCall.FindAll(new(text)).Where(KubeSecretFinder.TakesValues)
        .SelectMany(helm => new HelmSetOptions(helm, text).Values).Any(value => HelmSecretClassifier.IsSecret(value, HelmValueUse.PossiblySecret));

    /// <param name="chart">The chart's archive, or null if it is not on this machine.</param>
    /// <param name="input">The command's standard input, or null.</param>
    internal async Task MoveAsync(KubeCall helm, string text, TextEdits edits, byte[]? chart, byte[]? input)
    {
        var options = new HelmSetOptions(helm, text);
        var typed = text.Contains(KubeSecretFinder.AllowMarker, StringComparison.OrdinalIgnoreCase) ? [] : options.Values;
        try
        {
            var inFiles = ReadValuesFiles(helm, input);
            var templates = new SecretTemplateIndex();
            RenderedChart? rendered = null;
            if (chart is not null && typed.Concat(inFiles).Any(value => HelmSecretClassifier.IsSecret(value, HelmValueUse.RenderedSecret)))
            {
                templates.AddArchive(chart, call.CancellationToken);
                rendered = await RenderAsync(helm, chart, input);
            }

            options.MoveToFiles(typed.Where(value => IsSecret(value, templates, rendered)), edits, AddFile);

            // The worker cannot render the chart before the command prints it.
            foreach (var value in inFiles.Where(value => IsRenderedSecret(value, rendered)).DistinctBy(value => value.Text))
                AddFile(value);
        }
        catch (FormatException error)
        {
            throw new CliFailureException($"cannot read the values for Helm, so nothing was sent: {error.Message}.");
        }
    }

    private static bool IsRenderedSecret(HelmValue value, RenderedChart? rendered) =>
        HelmSecretClassifier.IsSecret(value, HelmValueUse.RenderedSecret) && rendered?.FindUse(value) == HelmValueUse.RenderedSecret;

    /// <summary>This includes everything that the server would refuse. A value whose use is unknown moves if it looks generated.</summary>
    private static bool IsSecret(HelmValue value, SecretTemplateIndex templates, RenderedChart? rendered) =>
        HelmSecretClassifier.IsSecret(value, rendered?.FindUse(value) ?? HelmValueUse.PossiblySecret)
        || HelmSecretClassifier.IsSecret(value, templates.FindUse(value))
        || CommandSecretFinding.FindFirstSecret($"{value.Path}={value.Text}", RedactionRules.BuiltIn) is not null;

    private string AddFile(HelmValue value)
    {
        var name = string.Concat(value.Name.Where(char.IsAsciiLetterOrDigit).Take(40));
        return archive.AddSecret(name + "-value", Encoding.UTF8.GetBytes(value.Text));
    }

    /// <summary>Returns null for a pipe, which can be read only once, and for a file that is missing or too large to send.</summary>
    private string? FindFile(string path)
    {
        var file = new FileInfo(Path.GetFullPath(path, call.Context.CurrentDirectory));
        var isDevice = file.FullName.StartsWith("/dev/", StringComparison.Ordinal) || file.FullName.StartsWith("/proc/", StringComparison.Ordinal);
        return !isDevice && file is { Exists: true, Length: > 0 and <= LocalFiles.MaxUnpackedBytes } ? file.FullName : null;
    }

    private List<HelmValue> ReadValuesFiles(KubeCall helm, byte[]? input)
    {
        var files = helm.Options.Where(option => option is { Name: "-f" or "--values", Value: not null }).Select(option => FindFile(option.Value!));
        var texts = files.OfType<string>().Select(File.ReadAllText).Append(TextFileDecoder.DecodeLossy(input));
        return [.. texts.SelectMany(text => HelmValue.ReadAll(text, call.CancellationToken))];
    }

    private string? FormatRenderOption(KubeOption option) => option switch
    {
        { Value: null } => null,
        { Name: "-f" or "--values", Value: "-" or "/dev/stdin" } => "--values=-",
        { Name: "-f" or "--values" } => FindFile(option.Value) is { } file ? $"--values={file}" : null,
        { Name: "--set-file" } => FindFile(option.Value.Split('=', 2)[^1]) is null ? null : $"--set-file={option.Value}",
        { Name: "--set" or "--set-string" or "--set-json" or "--set-literal" } => $"{option.Name}={option.Value}",
        _ => null,
    };

    /// <summary>Returns null if Helm cannot render the chart here, for example without the values of the installed release.</summary>
    private async Task<RenderedChart?> RenderAsync(KubeCall helm, byte[] chart, byte[]? input)
    {
        if (ProgramFinder.Find(call.Context, "helm") is null)
            return null;
        var folder = Directory.CreateTempSubdirectory("cavra-chart-");
        try
        {
            var path = Path.Combine(folder.FullName, "chart.tgz");
            await File.WriteAllBytesAsync(path, chart, call.CancellationToken);
            string[] arguments = ["template", path, .. helm.Options.Select(FormatRenderOption).OfType<string>()];
            var (exitCode, output) = await LocalProgram.RunQuietlyAsync(call, "helm", arguments, input ?? []);
            return exitCode == 0 ? new(output, call.CancellationToken) : null;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
