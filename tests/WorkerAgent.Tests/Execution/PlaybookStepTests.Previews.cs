using System.Diagnostics;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// Tests the output of previews and the content that their digest covers.
public sealed partial class PlaybookStepTests
{
    private const string VaultPassword = "correct horse";

    [SshHostsFact]
    public async Task Preview_LoopsAndTemporaryPaths_ShowsAllDiffsWithStableDigest()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - {copy: {src: "{{ item }}", dest: "/tmp/looped-{{ item }}"}, loop: [one, two]}
                - {tempfile: {}, register: scratch, check_mode: false}
                - debug: {msg: "{{ playbook_dir }} {{ scratch.path }}"}
            """;
        var folder = CreateFolder(("files/one", "first file\n"), ("files/two", "second file\n"));

        var (first, second) = (await RunPreviewAsync(Play, folder), await RunPreviewAsync(Play, folder));

        first.Output.ShouldContain("+first file\n");
        first.Output.ShouldContain("+second file\n");
        second.ShouldBe(first);
    }

    [SshHostsFact]
    public async Task Preview_FileThatNotEveryoneCanRead_HasNoContextLines()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              vars: {names: [open, group, closed/file]}
              tasks:
                - {lineinfile: {path: "/tmp/context/{{ item }}", regexp: ^port, line: port 2}, loop: "{{ names }}"}
                - {copy: {dest: "/tmp/context/{{ item }}", content: "beside {{ item }}\nport 2\n"}, loop: "{{ names }}"}
            """;
        await hostFixture.Hosts.RunCommandAsync("web-1", """
            umask 022; mkdir -p /tmp/context/closed; cd /tmp/context
            for f in open group closed/file; do printf 'beside %s\nport 1\n' $f >$f; done; chmod o= group closed
            """);

        var lines = (await RunPreviewAsync(Play, CreateFolder())).Output.Split('\n', StringSplitOptions.TrimEntries);

        lines.Count(line => line == "+port 2").ShouldBe(6);
        lines.Where(line => line.Contains("beside", StringComparison.Ordinal)).ShouldBe(["beside open", "beside open"]);
    }

    [SshHostsFact]
    public async Task Preview_HiddenContentChanges_ChangesDigest()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks: [{copy: {content: "new\n", dest: "/tmp/unshown-{{ item }}"}, loop: [long, binary]}]
            """;
        await hostFixture.Hosts.RunCommandAsync("web-1", "seq 9000 >/tmp/unshown-long; head -c 9 /dev/zero >/tmp/unshown-binary");

        var approved = await RunPreviewAsync(Play, CreateFolder());
        await hostFixture.Hosts.RunCommandAsync("web-1", "sed -i s/8999/edit/ /tmp/unshown-long; echo x >>/tmp/unshown-binary");
        var changed = await RunPreviewAsync(Play, CreateFolder());

        changed.Output.ShouldNotContain("edit");
        changed.Digest.ShouldNotBe(approved.Digest);
        changed.Output.Split('\n').Except(approved.Output.Split('\n'), StringComparer.Ordinal).Select(line => line.Trim().Split(' ')[0])
            .ShouldBe(["[truncated:", "[content"]);
    }

    [SshHostsFact]
    public async Task Preview_VaultValues_AreMaskedButIncludedInDigest()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              vars_files: [inline.yml]
              tasks:
                - template: {src: app.j2, dest: /tmp/vault-app}
                - template: {src: encrypted.j2, dest: /tmp/vault-template}
                - copy: {src: encrypted, dest: /tmp/vault-copy}
                - {debug: {msg: "{{ item.value | b64encode }}"}, loop: [{value: "{{ quoted }}"}]}
                - {command: "ls {{ inline }}", check_mode: false, ignore_errors: true}
            """;
        var folder = CreateFolder(
            ("group_vars/all.yml", "cache: hush-1\nquoted: 'hush \"2\" ü'\nlines: |\n  hush-3\n  hush-4\n"),
            ("app.j2", "port 6380\nmasterauth {{ cache }}\nworkers 4\n{{ lines }}{{ quoted | to_json }}\n"),
            ("encrypted.j2", "hush-5 on {{ inventory_hostname }}\n"), ("encrypted", "hush-6\nhush-7\n"), ("inline.yml", "hush-8"));
        await EncryptWithAnsibleVaultAsync(folder, "group_vars/all.yml", "encrypted.j2", "encrypted", "inline.yml");
        var inlineFile = Path.Combine(folder, "inline.yml");
        await File.WriteAllLinesAsync(inlineFile, ["inline: !vault |", .. (await File.ReadAllLinesAsync(inlineFile)).Select(line => "  " + line)]);
        const string SetupScript = "printf 'port 6379\\nmasterauth hush-%s\\nworkers 4\\n' $n >/tmp/vault-app; echo hush-0 >/tmp/vault-copy";
        await hostFixture.Hosts.RunCommandAsync("web-1", "n=old; " + SetupScript);

        var (approved, repeated) = (await RunPreviewAsync(Play, folder), await RunPreviewAsync(Play, folder));
        await hostFixture.Hosts.RunCommandAsync("web-1", "n=other; " + SetupScript);
        var changed = await RunPreviewAsync(Play, folder);

        approved.Output.ShouldNotContain("hush");
        approved.Output.ShouldNotContain(Convert.ToBase64String("hush \"2\" ü"u8));
        approved.Output.ShouldContain("-port 6379\n            -masterauth ***\n            +port 6380\n            +masterauth ***\n");
        approved.Output.ShouldMention("diff hidden ... Ansible Vault ... removed: 1, added: 2");
        repeated.ShouldBe(approved);
        changed.Digest.ShouldNotBe(approved.Digest);
    }

    [SshHostsFact]
    public async Task Preview_CredentialFile_HasNoContentButIsCoveredByTheDigest()
    {
        const string Play = """
            - hosts: all
              gather_facts: false
              tasks:
                - lineinfile: {path: /tmp/shop.env, regexp: ^LOGIN, line: LOGIN=new}
                - copy: {content: "hush-2\n", dest: /tmp/new.env}
            """;
        var folder = CreateFolder();
        await hostFixture.Hosts.RunCommandAsync("web-1", "printf 'MAIL=hush-0\\nLOGIN=hush-1\\n' >/tmp/shop.env");

        var approved = await RunPreviewAsync(Play, folder);
        await hostFixture.Hosts.RunCommandAsync("web-1", "sed -i s/hush-1/hush-3/ /tmp/shop.env");

        approved.Output.ShouldNotContain("hush");
        approved.Output.ShouldMention("diff hidden ... credentials ... removed: 1, added: 1");
        (await RunPreviewAsync(Play, folder)).Digest.ShouldNotBe(approved.Digest);
    }

    [SshHostsFact]
    public async Task Playbook_VaultValueInAnsibleError_IsMasked()
    {
        var folder = CreateFolder(("secrets.yml", "part: hush-with-hyphens\n"));
        await EncryptWithAnsibleVaultAsync(folder, "secrets.yml");

        var (result, observer) = await RunPlaybookAsync(
            "- import_playbook: '{{ part }}.yml'",
            ["site.yml", "-e", "@secrets.yml", "--vault-password-file", "/run/cavra/credentials/cred-vault"],
            configureStep: step => step with { Credentials = [.. step.Credentials, new("cred-vault", Encoding.UTF8.GetBytes(VaultPassword))] },
            folder: folder);

        observer.GetText("stderr").ShouldContain("***.yml");
        (observer.GetText("stderr") + observer.GetText("stdout") + result.Detail).ShouldNotContain("hush");
    }

    private static async Task EncryptWithAnsibleVaultAsync(string folder, params string[] files)
    {
        var passwordFile = folder + ".password";
        await File.WriteAllTextAsync(passwordFile, VaultPassword);
        var startInfo = new ProcessStartInfo("ansible-vault", ["encrypt", "--vault-password-file", passwordFile, .. files])
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["LC_ALL"] = "C.UTF-8" },
        };
        using var timeout = new CancellationTokenSource(WaitTimeout);
        using var vault = Process.Start(startInfo)!;
        var error = await vault.StandardError.ReadToEndAsync(timeout.Token);
        await vault.WaitForExitAsync(timeout.Token);
        vault.ExitCode.ShouldBe(0, error);
    }

    private async Task<(string Output, string Digest)> RunPreviewAsync(string play, string folder)
    {
        var (result, observer) = await RunPlaybookAsync(
            play,
            ["site.yml", "--check", "--diff", "--vault-password-file", "/run/cavra/credentials/cred-vault"],
            [hostFixture.CreatePlannedWebHosts()[0]],
            configureStep: step => step with
            {
                Planned = step.Planned! with { Outputs = [new StepOutputRule("effect", null, null, null) { Ignore = [] }] },
                Credentials = [.. step.Credentials, new CredentialFile("cred-vault", Encoding.UTF8.GetBytes(VaultPassword))],
            },
            folder: folder);
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + observer.GetText("stderr"));
        return (observer.GetText("stdout") + observer.GetText("stderr"), GetResult(observer, "web-1").Outputs.Single().Value);
    }
}
