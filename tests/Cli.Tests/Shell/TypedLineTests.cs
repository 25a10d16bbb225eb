using Cavra.Actors.Cli.Runs.AdHoc;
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
    [InlineData("ping db; ping -c1 db", "ping -c 4 db; ping -c1 db")]
    [InlineData("grep less f | more", "grep less f | cat")]
    public void Line_IsAdaptedToARunWithoutATerminal(string typed, string sent) =>
        LineRewriter.AddBatchOptions(LineRewriter.ExpandHome(LineRewriter.RemovePager(typed) ?? typed, "/home/me")).ShouldBe(sent);

    [Theory]
    [InlineData("sudo su - postgres -c \"psql -c '\\l'\"", "postgres", true, @"psql -c '\l'")]
    [InlineData("sudo su -s /bin/sh -c id www-data", "www-data", false, "id")]
    [InlineData("sudo -iu postgres psql -c 'select 1'", "postgres", true, "psql -c 'select 1'")]
    [InlineData("sudo runuser -u app -- ls -l", "app", false, "ls -l")]
    [InlineData("sudo sh -c 'du -s /var/*'", "root", false, "du -s /var/*")]
    [InlineData("sudo -u app -i", "app", true, null)]
    [InlineData("sudo su", "root", false, null)]
    public void UserSwitch_WholeLine_HasItsUserAndScript(string line, string user, bool isLogin, string? script)
    {
        var found = UserSwitch.Parse(line, null).ShouldNotBeNull();

        (found.User, found.IsLogin, found.Script).ShouldBe((user, isLogin, script));
    }

    [Theory]
    [InlineData("sudo su app -c id >out")]
    [InlineData("sudo su app -c id; ls")]
    [InlineData("sudo su app <in -c cat")]
    [InlineData("sudo su app -c \"rm -r /srv/$name\"")]
    [InlineData("sudo -i ls *")]
    [InlineData("sudo -i echo '$HOME'")]
    [InlineData("sudo sh -c 'ls $0' /srv")]
    [InlineData("sudo -u app id")]
    [InlineData("su app")]
    public void UserSwitch_WouldChangeTheMeaning_IsLeftAsTyped(string line) => UserSwitch.Parse(line, null).ShouldBeNull();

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
