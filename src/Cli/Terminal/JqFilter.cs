using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Filters JSON with the <c>jq</c> program.</summary>
internal static class JqFilter
{
    /// <summary>Throws if jq is not installed or cannot compile the expression.</summary>
    internal static void Validate(string expression) => Apply(expression, "");

    /// <summary>Returns jq's output, with strings unquoted.</summary>
    internal static string Apply(string expression, string json)
    {
        // The leading space keeps jq from reading an expression such as `-.count` as an option.
        var startInfo = new ProcessStartInfo("jq", ["--raw-output", " " + expression])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false),
            StandardOutputEncoding = Encoding.UTF8,
        };
        try
        {
            using var jq = Process.Start(startInfo)!;
            var (output, error) = (new StringBuilder(), new StringBuilder());
            jq.OutputDataReceived += (_, line) => output.Append(line.Data is null ? "" : line.Data + "\n");
            jq.ErrorDataReceived += (_, line) => error.Append(line.Data is null ? "" : line.Data + "\n");
            jq.BeginOutputReadLine();
            jq.BeginErrorReadLine();
            jq.StandardInput.Write(json);
            jq.StandardInput.Close();
            jq.WaitForExit();
            return jq.ExitCode == 0
                ? output.ToString()
                : throw new CliFailureException($"the --jq expression failed: {error.ToString().Split('\n')[0]}", ExitCodes.Usage);
        }
        catch (Win32Exception)
        {
            throw new CliFailureException("--jq requires the jq program, which was not found in PATH. Install jq, or use --json.", ExitCodes.Usage);
        }
    }
}
