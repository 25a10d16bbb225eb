using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis.Kubernetes;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>A typed <c>kubectl cp</c>, which the CLI turns into a transfer like that of <c>cavra cp</c>.</summary>
internal sealed record PodCopy(string LocalPath, string Pod, string Path, bool IsUpload)
{
    private string? Namespace { get; init; }

    private string? Container { get; init; }

    /// <summary>Returns null unless the text is one plain call of <c>kubectl cp</c>.</summary>
    internal static PodCopy? Parse(string text)
    {
        if (KubeCall.ParsePlain(text) is not { IsHelm: false, Verb: "cp" } call || call.Has("-h", "--help"))
            return null;

        // The transfer retries by itself, and gives a file the container's user.
        if (call.Options.Find(option => option.Name is not ("-n" or "--namespace" or "-c" or "--container" or "--retries" or "--no-preserve"))
            is { } unknown)
            throw new CliFailureException($"kubectl cp cannot take {unknown.Name} here.", ExitCodes.Usage);

        var operands = call.Texts[1..];
        if (call.Options.Exists(option => option is { Name: "--retries", Value: null }))
            operands = Array.FindAll(operands, operand => !operand.All(char.IsAsciiDigit));
        if (operands is not [var source, var destination] || IsRemote(source) == IsRemote(destination))
            throw new CliFailureException("use `kubectl cp FILE POD:PATH` or `kubectl cp POD:FILE PATH`.", ExitCodes.Usage);

        var isUpload = IsRemote(destination);
        var remote = (isUpload ? destination : source).Split(':', 2);
        var names = remote[0].Split('/', 2);
        return new(isUpload ? source : destination, names[^1], remote[1].Length == 0 ? "." : remote[1], isUpload)
        {
            Namespace = names.Length == 2 ? names[0] : call.Namespace,
            Container = call.FindValue("-c", "--container"),
        };
    }

    /// <summary>Replaces the request's command. Returns the stored content of an upload, or null for a download.</summary>
    internal async Task<PreparedUpload?> PrepareAsync(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter)
    {
        request.Command = null;
        request.DefaultNamespace = Namespace ?? request.DefaultNamespace;
        Dictionary<string, ApiValue> place = new(StringComparer.Ordinal) { ["path"] = Path, ["pod"] = Pod };
        if (Container is not null)
            place["container"] = Container;
        if (IsUpload)
        {
            await using var source = UploadSource.Open(call, LocalPath);
            return await UploadSource.StoreAsync(call, source, request, submitter, place);
        }

        request.Set("download", ApiValue.FromProperties(place));
        return null;
    }

    /// <summary>Returns the file that a download writes, after checking that it can. Returns null for an upload.</summary>
    internal string? FindDestination(ApiCommandContext call) =>
        IsUpload ? null : new LocalDestination(System.IO.Path.Combine(call.Context.CurrentDirectory, LocalPath), Path).FullPath;

    /// <summary>A Windows drive has one letter.</summary>
    private static bool IsRemote(string operand) =>
        operand.Split(':', 2) is [[not ('.' or '/'), ..] pod, _] && (pod.Length > 1 || !OperatingSystem.IsWindows());
}
