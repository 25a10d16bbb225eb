using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>A typed line that ends in <c>&gt; FILE</c>. As with plain kubectl, that file is on the requester's machine.</summary>
internal sealed record OutputRedirection(string Command, string File, bool Appends)
{
    /// <summary>Returns null unless the line's only redirection to a file is its last word.</summary>
    internal static OutputRedirection? Parse(string text)
    {
        if (new TypedLine(text).Outputs.ToList() is not [{ IsLiteral: true } file] || file.End != text.Length)
            return null;

        var before = text[..file.Start].TrimEnd();
        return before.TrimEnd('>') is [.. var command, ' '] ? new(command, file.Text, before.EndsWith(">>", StringComparison.Ordinal)) : null;
    }

    /// <summary>Asks for the approval to save the values that the command reads, and saves them. Returns the exit code.</summary>
    internal async Task<int> SaveSecretAsync(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter)
    {
        if (Appends)
            throw new CliFailureException("a Secret is saved to a file of its own. Use > instead of >>.", ExitCodes.Usage);

        var destination = new LocalDestination(Path.Combine(call.Context.CurrentDirectory, File), "secret");
        request.Command = Command;
        request.Set("download", ApiValue.FromProperties([new("path", Sessions.FileCopy.OutputPath)]));
        return await new FileDownloader(call).WatchAndFetchAsync(await submitter.StartAsync(call, request), destination.FullPath);
    }
}
