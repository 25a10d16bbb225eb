using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Shells;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Edits of a version that was stored before the default shell, and has a standing approval.</summary>
public sealed class RunbookEditTests
{
    private const string Script = "cd /srv; pg_dump shop | gzip >shop.gz";

    private static readonly CatalogEntry StoredYaml = Store(CreateYaml("Backup", Script), header: "");

    [Fact]
    public void Save_SameFile_MakesNoVersion() => Edit(StoredYaml, CreateYaml("Backup", Script) + "# A comment\n").IsUnchanged.ShouldBeTrue();

    [Fact]
    public void Save_NewTitle_AppliesTheDefaultAndNamesTheScriptAndTheApproval()
    {
        var edit = Edit(StoredYaml, CreateYaml("Nightly backup", Script));

        edit.IsUnchanged.ShouldBeFalse();
        edit.Runbook.Steps[1].Command.Argv[0].ShouldBe(ScriptInputFormatter.AdHocHeader + Script);
        edit.DescribeSavedShellChange().ShouldMention("script of step 2 ... #!/bin/sh ... ends the standing approval grant-1");
        edit.FindUnintendedEnd().ShouldMention("step 2 ... grant-1 ... #!/bin/sh");
    }

    [Fact]
    public void Save_EditThatEndsTheApprovalAnyway_IsNotRefused()
    {
        var edit = Edit(StoredYaml, CreateYaml("Backup", Script).Replace("uptime", "df", StringComparison.Ordinal));

        edit.EndedGrants.ShouldBe(["grant-1"]);
        edit.FindUnintendedEnd().ShouldBeNull();
    }

    [Fact]
    public void Save_ShShebang_KeepsTheDigestUntilItIsRemoved()
    {
        var text = CreateYaml("Backup", $"#!/bin/sh\\n{Script}\\n");

        var edit = Edit(StoredYaml, text);

        CanonicalRunbookSerializer.ComputeDigest(edit.Runbook).ShouldBe(StoredYaml.Document.Digest);
        (edit.IsUnchanged, edit.DescribeShellChange(), edit.EndedGrants.Count).ShouldBe((false, null, 0));
        var saved = CatalogEntry.FromUnsavedRunbook(edit.Runbook, text, default)!;
        ShellComparison.ForNextVersion(saved.Document, saved.Runbook)!.HasChanges.ShouldBeFalse();
        Edit(saved, text).IsUnchanged.ShouldBeTrue();
        Edit(saved, CreateYaml("Backup", Script)).IsUnchanged.ShouldBeFalse();
    }

    [Fact]
    public void ForNextVersion_StoredScript_IsListed() =>
        ShellComparison.ForNextVersion(StoredYaml.Document, StoredYaml.Runbook)!.ChangedScripts.ShouldBe("the script of step 2");

    [Theory]
    [InlineData("sh", "set -eu\n", Script, "#!/bin/sh\nset -eu\n")]
    [InlineData("bash", "#!/usr/bin/env bash\nset -eu\n", Script, "#!/usr/bin/env bash\nset -eu\n")]
    [InlineData("bash", "#!/usr/bin/env bash\nset -eu\n", "date >/tmp/now", "")]
    public void Save_MarkdownWithItsFix_KeepsTheApproval(string language, string storedHeader, string script, string fix)
    {
        string CreatePage(string title, string code) => $"---\nrunbook: {{id: rb-backup}}\n---\n# {title}\n\n## Save\n\n```{language}\n{code}\n```\n";
        var stored = Store(CreatePage("Backup", script), storedHeader);

        (Edit(stored, CreatePage("Nightly backup", script)).FindUnintendedEnd() is null).ShouldBe(fix.Length == 0);
        Edit(stored, CreatePage("Nightly backup", fix + script)).EndedGrants.ShouldBeEmpty();
    }

    private static string CreateYaml(string title, string script) =>
        $"runbook_id: rb-backup\ntitle: {title}\nsteps:\n  - command: uptime\n  - command: \"{script}\"\n";

    private static CatalogEntry Store(string text, string header)
    {
        var json = CanonicalRunbookSerializer.ToJson(RunbookLoader.Load(text).Runbook!)
            .Replace(Escape(ScriptInputFormatter.AdHocHeader), Escape(header), StringComparison.Ordinal);
        return CatalogEntry.FromUnsavedRunbook(RunbookLoader.LoadStored(json).Runbook, text, default)!;

        static string Escape(string lines) => lines.Replace("\n", "\\n", StringComparison.Ordinal);
    }

    private static RunbookEdit Edit(CatalogEntry current, string text) => new(
        RunbookLoader.Load(text).Runbook!, text, current, [new NamedValue("grant-1", new RunbookBehavior(current.Runbook).ComputeDigest())]);
}
