using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Policy.Tests.Pages;

/// <summary>
/// Tests scanning of ordinary wiki pages that were not written for Cavra. Only real commands may be offered for execution, and the typical
/// mistakes in such pages must stay harmless.
/// </summary>
public sealed class MarkdownCommandScannerTests
{
    [Theory]
    [InlineData("```sh\ndf -h /data\n```", PageFindingKind.Reads, null)]
    [InlineData("```bash\nkubectl -n <namespace> get pod <pod>\n```", PageFindingKind.Reads, null)]
    [InlineData("```\n$ df -h\nFilesystem  Size\n/dev/sda1   10G\n```", PageFindingKind.Reads, "mark its code block")]
    [InlineData("```sh\ndf -h | sort \\\n  | tail -3\n```", PageFindingKind.Reads, null)]
    [InlineData("```sh\ntail -n 20 web.log | cut -d ' ' -f 2\n```", PageFindingKind.Reads, null)]
    [InlineData("```sh\nAPP=$(kubectl get pod -o name)\n```", PageFindingKind.Reads, null)]
    [InlineData("```sh\nservice web restart\n```", PageFindingKind.Changes, null)]
    [InlineData("```sh\nkubectl exec -it web-0 -- sh\n```", PageFindingKind.Instruction, "wants a terminal")]
    [InlineData("```sh\nssh -p 22 admin@db-1\n```", PageFindingKind.Instruction, "wants a terminal")]
    [InlineData("```sh\nvim /etc/web.conf\n```", PageFindingKind.Instruction, "wants a terminal")]
    [InlineData("```sh\nkubectl logs -f web-0\n```", PageFindingKind.Instruction, "does not end")]
    [InlineData("```sh\nkubectl get secret db -o yaml\n```", PageFindingKind.Instruction, "prints a secret")]
    [InlineData("```sh\nsudo service web restart\n```", PageFindingKind.Question, "become: root")]
    [InlineData("```sh\nrm -r $DIR/*\n```", PageFindingKind.Question, "$DIR is not set in an earlier block")]
    [InlineData("```sh\nkubectl -n NAMESPACE get pods\n```", PageFindingKind.Question, "write <namespace>")]
    [InlineData("```sh\nkubectl get pod your-pod\n```", PageFindingKind.Question, "write <your_pod>")]
    [InlineData("Only if the disk is full:\n\n```sh\nservice web stop\n```", PageFindingKind.Question, "condition ... Only if the disk is full")]
    [InlineData("or, for production:\n\n```sh\nservice web stop\n```", PageFindingKind.Question, "check whether this condition applies:")]
    [InlineData("To roll back:\n\n```sh\nservice web start\n```", PageFindingKind.Question, "if this is a rollback")]
    [InlineData("```\ndf -h\n```", PageFindingKind.Text, "mark its code block")]
    [InlineData("1. Open the [pool](https://lb.example) and switch it off.", PageFindingKind.Instruction, "performed manually")]
    public void Scan_Block_ReturnsExpectedKindAndReason(string markdown, PageFindingKind kind, string? reason)
    {
        var finding = MarkdownCommandScanner.Scan($"---\ntitle: x\n---\n# Page\n\n## Part\n\n{markdown}\n").ShouldHaveSingleItem();

        finding.Kind.ShouldBe(kind, finding.Why);
        finding.Heading.ShouldBe("Part");
        if (reason is null) finding.Why.ShouldBeNull();
        else finding.Why.ShouldMention(reason);
    }

    [Theory]
    [InlineData("```console\nNAME  READY\nweb   0/1\n```")]
    [InlineData("```sh\nNAME  READY\nweb   0/1\n```")]
    [InlineData("```sh\nWARNING: disk is full\n```")]
    [InlineData("```promql\nup == 0\n```")]
    [InlineData("```\n> flushall\nOK\n```")]
    [InlineData("> ```sh\n> reboot\n> ```")]
    [InlineData("    reboot")]
    [InlineData("<pre>reboot</pre>")]
    public void Scan_CodeBlockThatCannotRun_IsText(string markdown) =>
        MarkdownCommandScanner.Scan($"# Page\n\n{markdown}\n").ShouldHaveSingleItem().Kind.ShouldBe(PageFindingKind.Text);

    [Theory]
    [InlineData("Run `reboot` and see.")]
    [InlineData("- reboot")]
    public void Scan_NonCommandText_ReturnsNoFindings(string markdown) => MarkdownCommandScanner.Scan($"# Page\n\n{markdown}\n").ShouldBeEmpty();

    [Fact]
    public void Scan_CommandAfterRemoteShell_AsksForTargetUnlessHostsAreSet()
    {
        var findings = MarkdownCommandScanner.Scan("""
            ```sh
            kubectl exec -it greenhouse-0 -- bash
            ```

            ## Clean up

            ```sh
            rm -rf ./*
            ```

            ```sh
            # hosts: web-1
            df -h
            ```
            """);

        findings.Select(f => f.Kind).ShouldBe([PageFindingKind.Instruction, PageFindingKind.Question, PageFindingKind.Reads]);
        findings[1].Why.ShouldNotBeNull().ShouldStartWith("the target is unclear");
        findings[2].Hosts.ShouldBe(["web-1"]);
    }

    [Fact]
    public void Scan_ValueFromExampleOutput_SuggestsPlaceholder()
    {
        var findings = MarkdownCommandScanner.Scan("```\n$ lsblk\nsdc1  8:32\n/dev/sdc1 is new\n```\n\n```sh\nmkfs.ext4 /dev/sdc1\n```\n");

        findings[^1].Kind.ShouldBe(PageFindingKind.Question);
        findings[^1].Why.ShouldNotBeNull().ShouldContain("write <device>");
    }

    [Fact]
    public void Scan_OversizedOrDeeplyNestedPage_ReturnsNoFindings()
    {
        MarkdownCommandScanner.Scan(string.Concat(Enumerable.Repeat("```sh\ndf -h\n```\n\n", 500))).Length.ShouldBe(500);
        MarkdownCommandScanner.Scan(string.Concat(Enumerable.Repeat("```sh\ndf -h\n```\n\n", 5000))).ShouldBeEmpty();
        MarkdownCommandScanner.Scan(string.Concat(Enumerable.Repeat("> ", 20_000)) + "x").ShouldBeEmpty();
    }
}
