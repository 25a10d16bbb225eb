using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Copying;

/// <summary>Builds the script that transfers a file. The worker and the server that signs its login certificate build the same text.</summary>
internal static class FileCopyScript
{
    /// <summary>Replaces the command of a step that transfers a file. Returns any other call unchanged.</summary>
    public static ConnectorCall ReplaceCommand(ConnectorCall call)
    {
        if (call.Step.Copy is not { IsOutput: false } copy)
            return call;
        var request = copy.Upload is { } file
            ? FormatUpload(file, shouldVerify: call.Host!.Certificate)
            : FormattableString.Invariant($"max_bytes={FileCopy.MaxBytes}\ndownload");
        var guard = CredentialGuardScript.Format(copy, ShellQuoting.QuoteAlways(copy.Path));
        var script = $"{guard}{HostScriptLibrary.Load("mounts", "copy")}path={ShellQuoting.QuoteAlways(copy.Path)} {request}";
        return call with { Command = new() { Argv = [script], Shell = true }, ReadsInput = copy.Upload is not null };
    }

    private static string FormatUpload(UploadedFile file, bool shouldVerify)
    {
        var hash = ShellQuoting.QuoteAlways(shouldVerify ? file.Sha256 : "");
        return FormattableString.Invariant($"size={file.Size} mode={ShellQuoting.QuoteAlways(file.Mode)} sha256={hash}\nupload");
    }
}
