using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Simulates answers to manual steps. Most arrive promptly, but some are late, duplicated, invalid or missing.</summary>
internal sealed partial class SimulatedTicket
{
    private async Task AnswerQuestionAsync(Session state, OpenQuestion question)
    {
        var (id, step) = (state.Id, question.Step.Number);
        if (!ShouldMisbehave)
        {
            if (!run.FaultsStopped && run.ShouldInjectFault(0.2, "CouldNot"))
                await SendAnswerAsync(id, new() { Actor = Olga, StepNumber = step, CouldNot = CreateUniqueReason() });
            else await SendAnswerAsync(id, CreateDoneAnswer(Olga, step));
            return;
        }

        switch (_random.NextInt(0, 6))
        {
            case 0:
                run.RecordSituation(CoverageSituation.AnsweredTwice);
                await Task.WhenAll(SendAnswerAsync(id, CreateDoneAnswer(Olga, step)), SendAnswerAsync(id, CreateDoneAnswer(Ben, step)));
                return;
            case 1:
                await Task.WhenAll(SendAnswerAsync(id, CreateDoneAnswer(Olga, step)),
                    SendAnswerAsync(id, new() { Actor = Ben, StepNumber = step, CouldNot = CreateUniqueReason() }));
                return;
            case 2:
                await SendAnswerAsync(id, CreateDoneAnswer(Olga, step) with { Answer = "maybe" });
                return;
            case 3:
                await SendAnswerAsync(id, CreateDoneAnswer(Olga, _random.NextInt(0, state.Steps.Length + 1)));
                return;
            case 4:
                await SendAnswerAsync(id, CreateDoneAnswer(Bot, step));
                return;
            case 5:
                run.AddTimelineEntry(_name, "nobody answers");
                await run.DelayAsync(run.NextFaultDuration(run.Plan.People, 60, 2400));
                return;
            default:
                await AnswerNearDeadlineAsync(id, step, state.PausedAt + TimeSpan.FromSeconds(question.Question.TimeoutSeconds ?? 60));
                return;
        }
    }

    /// <summary>Sends answers around the moment when the question times out.</summary>
    private async Task AnswerNearDeadlineAsync(SessionId id, int step, DateTimeOffset? deadline)
    {
        var remaining = (deadline ?? default) - run.Time.GetUtcNow();
        await run.DelayAsync(remaining > TimeSpan.FromSeconds(1) ? remaining - TimeSpan.FromSeconds(1) : TimeSpan.Zero);
        for (var tries = 0; tries < 3; tries++)
        {
            await run.DelayAsync(_random.NextSeconds(0.2, 1.2));
            if ((await SendAnswerAsync(id, CreateDoneAnswer(Ben, step)))?.Refusal?.Code == "no_question") run.RecordSituation(CoverageSituation.AnsweredLate);
        }
    }

    private async Task<SessionReply?> SendAnswerAsync(SessionId id, AnswerStep answer)
    {
        var reply = await SendCommandAsync(id, answer);
        if (reply?.Refusal?.Code == "answer_invalid") run.RecordSituation(CoverageSituation.InvalidAnswer);
        return reply;
    }

    private AnswerStep CreateDoneAnswer(Actor actor, int step) => new() { Actor = actor, StepNumber = step, Notes = CreateUniqueReason() };
}
