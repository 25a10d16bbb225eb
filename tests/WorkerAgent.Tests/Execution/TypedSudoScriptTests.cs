using System.Diagnostics;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class TypedSudoScriptTests
{
    // The answering process inherits descriptor 7, so the output ends only when that process does.
    private const string EmptyCommand = """
        . "$1"
        folder=$2
        cavra_make_directory() { cavra_pipes=$(mktemp -d "$folder/XXXXXX") && "$1"; }
        sudo() { :; }
        cavra_wrapper=: cavra_askpass=:
        trap 'exit 143' TERM
        exec 5</dev/null 7>&1
        cavra_start_answering 0
        echo started
        """;

    [Theory]
    [InlineData("dash")]
    [InlineData("bash")]
    public async Task Command_EndsAtOnce_LeavesNoProcessWithThePassword(string shell)
    {
        var script = Path.Combine(GeneratedDocument.Root, "src", "Core", "Hosts", "Scripts", "typed-sudo.sh");
        var folder = Directory.CreateTempSubdirectory("cavra-typed-sudo-");
        var start = new ProcessStartInfo(TestPrograms.Require(shell), ["-c", EmptyCommand, "-", script, folder.FullName])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        try
        {
            for (var attempt = 0; attempt < 20; attempt++)
            {
                using var process = Process.Start(start)!;

                var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(30));

                output.ShouldBe("started\n");
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
