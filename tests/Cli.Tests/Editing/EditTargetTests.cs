using Cavra.Actors.Cli.Editing;

namespace Cavra.Actors.Cli.Tests.Editing;

public sealed class EditTargetTests
{
    [Theory]
    [InlineData("vim +12 ./nginx//nginx.conf", "root", "File /etc/nginx/nginx.conf root")]
    [InlineData("nano ~/.profile", null, "File ./.profile ")]
    [InlineData("sudoedit /srv/a", null, "File /srv/a root")]
    [InlineData("visudo -f sudoers.d/app", "root", "File /etc/sudoers.d/app root")]
    [InlineData("systemctl edit php8.2-fpm", "root", "Unit /etc/systemd/system/php8.2-fpm.service.d/override.conf ")]
    [InlineData("systemctl --full edit backup.timer", "root", "Unit /etc/systemd/system/backup.timer ")]
    [InlineData("crontab -u app -e", "root", "Crontab app root")]
    [InlineData("crontab -e", "app", "Crontab app app")]
    [InlineData("visudo -c", "root", null)]
    [InlineData("systemctl restart edit", "root", null)]
    [InlineData("vim --version", null, null)]
    public void TypedCommand_NamesWhatItsEditorWouldOpen(string command, string? user, string? expected)
    {
        var target = EditTarget.FromCommand(command.Split(' '), user, "/etc");

        (target is null ? null : $"{target.Kind} {target.Path} {target.User}").ShouldBe(expected);
    }
}
