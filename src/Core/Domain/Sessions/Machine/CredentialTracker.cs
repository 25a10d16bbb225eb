using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's <see cref="Session.OpenLeases"/>, and records the certificates that its logins use.</summary>
internal sealed class CredentialTracker(SessionTurn turn)
{
    /// <summary>
    /// Records a new lease for the running attempt, or a confirmed revocation at any time. The lease ledger has already verified ownership.
    /// </summary>
    public SessionDecision HandleLease(WorkerId worker, LeaseFrame frame)
    {
        var session = turn.Session;
        var isOpen = session.OpenLeases.Contains(frame.LeaseId);
        if (frame.Revoked)
        {
            if (!isOpen)
                return SessionTurn.CreateNoOp("duplicate");
            turn.EmitEvent(
                new CredentialRevoked
                {
                    Step = frame.StepNumber,
                    CredentialIds = [frame.CredentialId],
                    CredentialId = frame.CredentialId,
                    LeaseId = frame.LeaseId,
                    Attempt = frame.Attempt,
                    IsRollback = frame.IsRollback,
                }
            );
            return turn.ToAcceptedDecision();
        }

        if (isOpen)
            return SessionTurn.CreateNoOp("duplicate");
        if (!session.IsCurrentAssignment(worker, frame.AssignmentId) || !session.IsAttemptRunning(frame.StepNumber, frame.Attempt, frame.IsRollback))
            return SessionTurn.CreateRefusal(
                ApiError.StaleAssignment,
                $"step {frame.StepNumber}, attempt {frame.Attempt} of assignment {frame.AssignmentId} is not the current attempt"
            );
        turn.EmitEvent(
            new CredentialLeased
            {
                Step = frame.StepNumber,
                CredentialIds = [frame.CredentialId],
                CredentialId = frame.CredentialId,
                LeaseId = frame.LeaseId,
                Attempt = frame.Attempt,
                TtlS = frame.TtlS,
                IsRollback = frame.IsRollback,
            }
        );
        return turn.ToAcceptedDecision();
    }

    /// <summary>
    /// Records an issued SSH certificate. The worker receives the certificate only after this event is stored, so every login is recorded.
    /// </summary>
    public SessionDecision HandleCertificate(CertificateFrame frame)
    {
        if (!turn.Session.IsAttemptRunning(frame.StepNumber, frame.Attempt, frame.IsRollback) || turn.Session.Run?.Stop is not null)
            return SessionTurn.CreateRefusal(ApiError.StaleAssignment,
                $"step {frame.StepNumber}, attempt {frame.Attempt} is either being stopped or not in progress");
        turn.EmitEvent(
            new CertificateIssued
            {
                Step = frame.StepNumber,
                Attempt = frame.Attempt,
                IsRollback = frame.IsRollback,
                Host = frame.Host,
                Login = frame.Login,
                Account = frame.Account,
                Serial = frame.Serial,
                Fingerprint = frame.Fingerprint,
                Authorities = frame.Authorities,
                ValidUntil = frame.ValidUntil,
                VaultRequestId = frame.VaultRequestId,
            }
        );
        return turn.ToAcceptedDecision();
    }

    /// <summary>Returns the credentials recorded as leased, plus those that the worker reports and the plan grants to the step.</summary>
    public static ImmutableArray<string>? GetUsedCredentialIds(Session session, int step, ImmutableArray<string> reportedIds)
    {
        var known = session.Steps[step - 1].CredentialsUsed;
        if (known.IsEmpty && reportedIds.IsDefaultOrEmpty)
            return null;
        var planned = session.Plan.Steps[step - 1].Credentials;
        return [.. known.Union(reportedIds.IsDefault ? [] : reportedIds.Where(id => planned.Any(use => use.Id == id)), StringComparer.Ordinal)];
    }
}
