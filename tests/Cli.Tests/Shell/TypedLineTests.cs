using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Shell;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Tests.Shell;

public class TypedLineTests
{
    [Theory]
    [InlineData("ls # it's fine")]
    [InlineData("sleep 1 &")]
    [InlineData("echo )")]
    [InlineData("echo 'a\nb'")]
    [InlineData("echo \"$(date\n)\"")]
    [InlineData("ls &&\nls |\nwc \\\n -l")]
    [InlineData("for f in *; do\nif true; then\nls\nfi\ndone")]
    [InlineData("case a in\na) ls ;;\nesac")]
    [InlineData("sudo tee /etc/motd <<'EOF'\nrm -rf it's\n\nEOF")]
    public void Statement_TypedLineByLine_IsCompleteOnlyAtItsEnd(string text)
    {
        var lines = text.Split('\n');

        Enumerable.Range(1, lines.Length).Where(count => TypedLine.IsComplete(string.Join('\n', lines[..count]))).ShouldBe([lines.Length]);
    }

    [Theory]
    [InlineData("cd 'a;b' && ls; pwd", "cd 'a;b'", "ls; pwd")]
    [InlineData("x=$(a; b); ls", "x=$(a; b)", "ls")]
    [InlineData(@"find . -exec ls {} \;", @"find . -exec ls {} \;", "")]
    public void SplitFirst_SeparatorInsideAWord_IsSkipped(string text, string first, string others) =>
        TypedLine.SplitFirst(text).ShouldBe((first, others));

    [Theory]
    [InlineData("cp ~/a '~/b' x~ ~root >~/log", "cp /home/me/a '~/b' x~ ~root >/home/me/log")]
    [InlineData("sudo apt install jq && apt-get -s install jq", "sudo apt install -y jq && apt-get -s install jq")]
    [InlineData("echo curl $(curl a); curl -fs b", "echo curl $(curl -sS a); curl -fs b")]
    [InlineData("sudo less -N 'a b'", "sudo cat 'a b'")]
    [InlineData("grep less f | more", "grep less f | cat")]
    public void Line_IsAdaptedToARunWithoutATerminal(string typed, string sent) =>
        LineRewriter.AddBatchOptions(LineRewriter.ExpandHome(LineRewriter.RemovePager(typed) ?? typed, "/home/me")).ShouldBe(sent);

    [Theory]
    [InlineData("sudo top", "top -bn1")]
    [InlineData("sudo -u postgres psql shop", "sudo -u postgres psql -Atc 'select 1'")]
    [InlineData("mysql shop", "mysql shop <dump.sql")]
    [InlineData("bash", "echo ls | bash")]
    [InlineData("ls && vim a", "vim --version")]
    public void Program_NeedsATerminal_IsRefusedUnlikeItsBatchForm(string interactive, string batch)
    {
        Should.Throw<CliFailureException>(() => TerminalProgramAdvisor.RefuseIfInteractive(interactive)).Code.ShouldBe("needs_terminal");
        Should.NotThrow(() => TerminalProgramAdvisor.RefuseIfInteractive(batch));
    }
}
